/** The image of a minimal Debian server: systemd, sudo and an administrator, but neither Node.js nor Python. */
import { existsSync } from "node:fs";
import { mkdir, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { debianMirror } from "../image.ts";
import type { Podman } from "../podman.ts";
import { run } from "../programs.ts";

export const OPERATOR = "ann";
const CACHE = join(import.meta.dirname, "../../../reports/debian");

/**
 * Installs Debian from apt's mirror, unless an earlier trial has left it in reports/debian.
 * @param folder a new folder
 * @returns the image's name
 */
export async function makeDebianImage(podman: Podman, folder: string, suite = "bookworm"): Promise<string> {
	const archive = join(CACHE, `${suite}.tar`);
	if (!existsSync(archive)) {
		const mirror = await debianMirror();
		await run("debootstrap", [
			"--variant=minbase",
			"--include=systemd,sudo,libatomic1",
			suite,
			folder,
			mirror,
		]);
		await archiveRoot(folder, archive);
	}
	const image = `localhost/debian:${suite}`;
	await podman.call(
		"import",
		"--change=ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		archive,
		image,
	);
	return image;
}

async function archiveRoot(root: string, archive: string): Promise<void> {
	await run("chroot", [root, "useradd", "--create-home", OPERATOR]);
	await writeFile(
		join(root, "etc/sudoers.d", OPERATOR),
		`Defaults !fqdn\n${OPERATOR} ALL=(ALL) NOPASSWD: ALL\n`,
	);
	// The manual's commands run without a terminal, on which apt would ask.
	await writeFile(join(root, "etc/apt/apt.conf.d/assume-yes"), 'APT::Get::Assume-Yes "true";\n');

	await mkdir(dirname(archive), { recursive: true });
	const unused = ["proc/*", "dev/*", "var/cache/apt/archives/*.deb", "var/lib/apt/lists/*_*"];
	const options = ["--create", "--numeric-owner", ...unused.map((path) => `--exclude=./${path}`)];
	await run("tar", [...options, `--file=${archive}.part`, "."], root);
	await rename(`${archive}.part`, archive);
}
