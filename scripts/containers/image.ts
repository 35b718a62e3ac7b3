/**
 * Builds configs/Dockerfile without a container registry. The base image is Debian from apt's mirror, with
 * this machine's Node.js and npm.
 */
import { cp, glob, realpath, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Podman } from "./podman.ts";
import { run } from "./programs.ts";

export const IMAGE = "localhost/althing:trial";
export const PYTHON_IMAGE = "localhost/althing:python";
const BASE_IMAGE = "localhost/althing-base";
/** The mount point of npm's cache during the build. */
const NPM_CACHE = "/npm-cache";
const ROOT = join(import.meta.dirname, "../..");
/**
 * The libraries that Node.js and the Dockerfile's commands link against. Listing them skips debootstrap's
 * slow dependency resolution.
 */
const LIBRARIES =
	"libc6,libatomic1,libgcc-s1,libstdc++6,libacl1,libattr1,libaudit1,libbz2-1.0,libcap-ng0,libpcre2-8-0,libselinux1,libsemanage2,libsepol2";

/**
 * Creates the base image.
 * @param root a new folder for the root file system
 * @param withApt whether images can install packages in it, which takes minutes more
 */
export async function makeBaseImage(podman: Podman, root: string, withApt = false): Promise<void> {
	await (withApt ? installDebian(root) : unpackDebian(root));
	await addNode(root);
	const left = withApt ? ["var/cache/apt/archives/*.deb"] : ["var/cache", "var/lib", "usr/share"];
	const unused = ["proc", "dev", ...left].map((path) => `--exclude=./${path}`);
	await run("tar", ["--create", `--file=${root}.tar`, ...unused, "."], root);
	await podman.call(
		"import",
		"--change=ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin",
		`${root}.tar`,
		BASE_IMAGE,
	);
}

/**
 * Unpacks Debian without configuring it. Only the user and group lists of debootstrap's second stage are
 * needed.
 */
async function unpackDebian(root: string): Promise<void> {
	const options = ["--variant=minbase", "--foreign", "--no-merged-usr", "--no-resolve-deps"];
	await run("debootstrap", [...options, `--include=${LIBRARIES}`, "bookworm", root, await debianMirror()]);
	for await (const file of glob(join(root, `var/cache/apt/archives/{${LIBRARIES}}_*.deb`)))
		await run("dpkg-deb", ["--extract", file, root]);
	for (const list of ["passwd", "group"])
		await cp(join(root, `usr/share/base-passwd/${list}.master`), join(root, "etc", list));
}

/** Installs Debian, with this machine's settings of apt and its CA certificates for pip. */
async function installDebian(root: string): Promise<void> {
	await run("debootstrap", [
		"--variant=minbase",
		"--include=libatomic1",
		"bookworm",
		root,
		await debianMirror(),
	]);
	await cp("/etc/apt/apt.conf.d", join(root, "etc/apt/apt.conf.d"), { recursive: true });
	await writeFile(join(root, "etc/pip.conf"), "[global]\ncert = /usr/local/etc/ca.pem\n");
}

export async function debianMirror(): Promise<string> {
	const mirrors = await run("apt-get", ["indextargets", "--format", "$(REPO_URI)", "Label: Debian"]);
	const [mirror] = mirrors.split("\n");
	if (!mirror) throw new Error("apt has no Debian mirror. Run apt-get update.");
	return mirror;
}

/** Adds Node.js and npm, with this machine's registry setting and CA certificates. */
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

/**
 * Builds the image with this machine's npm cache, which already holds nearly all packages.
 * @param tarball the `.tar.gz` to install, alone in its folder. Without one, the image builds the sources.
 */
export async function buildImage(podman: Podman, tarball?: string): Promise<void> {
	await podman.build(
		`--file=${join(ROOT, "configs/Dockerfile")}`,
		`--ignorefile=${join(ROOT, "configs/Dockerfile.dockerignore")}`,
		`--build-arg=BASE_IMAGE=${BASE_IMAGE}`,
		`--volume=${await run("npm", ["config", "get", "cache"])}:${NPM_CACHE}`,
		`--tag=${IMAGE}`,
		...(tarball === undefined ? [ROOT] : [`--build-arg=TARBALL=${basename(tarball)}`, dirname(tarball)]),
	);
}

/** Builds configs/sent-code/Dockerfile on {@link IMAGE}, whose base must have apt. */
export async function buildPythonImage(podman: Podman): Promise<void> {
	await podman.build(
		`--build-arg=BASE_IMAGE=${IMAGE}`,
		"--build-arg=PACKAGES=scikit-learn",
		`--tag=${PYTHON_IMAGE}`,
		join(ROOT, "configs/sent-code"),
	);
}
