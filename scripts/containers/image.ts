/** Builds configs/Dockerfile without a container registry, on Debian from apt's mirror with this Node.js and npm. */
import { cp, realpath, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Podman } from "./podman.ts";
import { run } from "./programs.ts";

export const IMAGE = "localhost/althing:trial";
const BASE_IMAGE = "localhost/althing-base";
/** Inside the image, while it is built. */
const NPM_CACHE = "/npm-cache";
const ROOT = join(import.meta.dirname, "../..");

/** @param root a folder to make, for the root file system */
export async function makeBaseImage(podman: Podman, root: string): Promise<void> {
	const mirrors = await run("apt-get", ["indextargets", "--format", "$(REPO_URI)", "Label: Debian"]);
	const [mirror] = mirrors.split("\n");
	if (!mirror) throw new Error("apt knows no mirror of Debian: run apt-get update.");
	// Unpacked and not configured: of the second stage only the lists of users and groups are needed.
	await run("debootstrap", ["--variant=minbase", "--foreign", "bookworm", root, mirror]);
	for (const list of ["passwd", "group"])
		await cp(join(root, `usr/share/base-passwd/${list}.master`), join(root, "etc", list));
	await addNode(root);
	const unused = ["proc", "dev", "var/cache", "var/lib", "usr/share"].map((path) => `--exclude=./${path}`);
	await run("tar", ["--create", `--file=${root}.tar`, ...unused, "."], root);
	await podman.call(
		"import",
		"--change=ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin",
		`${root}.tar`,
		BASE_IMAGE,
	);
}

/** With this machine's registry, and the certificates that it trusts for it. */
async function addNode(root: string): Promise<void> {
	const prefix = join(root, "usr/local");
	await cp(process.execPath, join(prefix, "bin/node"));
	const npm = join(await realpath(await run("which", ["npm"])), "../..");
	await cp(npm, join(prefix, "lib/node_modules/npm"), { recursive: true, dereference: true });
	await symlink("../lib/node_modules/npm/bin/npm-cli.js", join(prefix, "bin/npm"));
	await cp("/etc/ssl/certs/ca-certificates.crt", join(prefix, "etc/ca.pem"));
	const registry = await run("npm", ["config", "get", "registry"]);
	const settings = [
		`registry=${registry}`,
		`cache=${NPM_CACHE}`,
		"cafile=/usr/local/etc/ca.pem",
		"prefer-offline=true",
		"update-notifier=false",
	];
	await writeFile(join(root, "root/.npmrc"), settings.join("\n"));
}

/** With this machine's npm cache, which has nearly all packages since the checkout was installed. */
export async function buildImage(podman: Podman): Promise<void> {
	await podman.build(
		`--file=${join(ROOT, "configs/Dockerfile")}`,
		`--ignorefile=${join(ROOT, "configs/Dockerfile.dockerignore")}`,
		`--build-arg=BASE_IMAGE=${BASE_IMAGE}`,
		`--volume=${await run("npm", ["config", "get", "cache"])}:${NPM_CACHE}`,
		`--tag=${IMAGE}`,
		ROOT,
	);
}
