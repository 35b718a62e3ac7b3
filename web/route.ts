/**
 * Routing. Page addresses are URL fragments such as `#/jobs/ID?tab=rounds`, so the node serves a single
 * document.
 */

export interface Route {
	/** The first path segment; empty for the overview. */
	readonly page: string;
	/** The decoded path segments after the first. */
	readonly path: readonly string[];
	readonly query: URLSearchParams;
}

/** Builds a link, as in `href(["jobs", id], { tab: "rounds" })`. Segments may contain any text. */
export function href(segments: readonly string[], query: Readonly<Record<string, string>> = {}): string {
	const search = new URLSearchParams(query).toString();
	return `#/${segments.map(encodeURIComponent).join("/")}${search && `?${search}`}`;
}

export function parseRoute(fragment: string): Route {
	const [, segments = "", search] = /^#\/([^?]*)(.*)$/s.exec(fragment) ?? [];
	const [page = "", ...path] = segments.split("/").filter(Boolean).map(decode);
	return { page, path, query: new URLSearchParams(search) };
}

/** Navigates to an address from {@link href}. */
export function navigate(address: string): void {
	location.hash = address;
}

function decode(segment: string): string {
	try {
		return decodeURIComponent(segment);
	} catch {
		// A hand-typed address may contain a stray percent sign.
		return segment;
	}
}
