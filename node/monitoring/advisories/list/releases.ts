/** The released versions, and what tells them apart. Two call themselves 0.3.0, and are named after their store formats. */

/** Oldest first. The last is this build, which may be a development version of it. */
export const RELEASES = ["0.1.0", "0.2.0", "0.3.0+store8", "0.3.0+store9", "0.4.0", "0.5.0"] as const;
export type Release = (typeof RELEASES)[number];

/** The releases that can link with each other: those of protocol version 4. */
export const LINKING = releasesFrom("0.3.0+store8");

export function releasesFrom(first: Release): Release[] {
	return RELEASES.slice(RELEASES.indexOf(first));
}

/**
 * Returns the releases that software such as `althing 0.3.0` may be. A later version has all fixes of this one, and a
 * development version such as `0.5.0-dev.0` counts as the release that it leads to.
 */
export function releasesNamed(software: string | undefined): Release[] {
	const version = /^althing (\d+\.\d+\.\d+)(?:-dev\.\d+)?$/.exec(software ?? "")?.[1];
	if (version === undefined) return LINKING;

	const named = RELEASES.filter((release) => release.split("+")[0] === version);
	if (named.length > 0) return named;

	const isLater = RELEASES.every((release) => version.localeCompare(release, "en", { numeric: true }) > 0);
	return isLater ? RELEASES.slice(-1) : LINKING;
}
