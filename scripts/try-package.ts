/**
 * Packs the package, installs it outside the checkout, checks its size, SBOM and notices, and trains a model
 * on three of its nodes. On Linux, it does the same with the `.tar.gz` for this machine's processor, and tries its wheel.
 *
 * If the container image can be built (as root, with the programs below), this also tests the container and the
 * chart's pod, unless `--no-image` is given. With ALTHING_TEST_ALL=1, a missing program is a failure. The image
 * installs the same `.tar.gz`. With `--from-source`, it builds its own, which takes much longer. It then also follows
 * the manual with the `.deb` and `.rpm`, on a minimal Debian without a network, under systemd.
 *
 * `--sent-code` also builds the image with Python, and trains with sent code in a container, in the pod and under
 * systemd. It downloads Debian's and Python's packages, and takes about eight minutes more.
 *
 * `--package` tries a tarball or a Git URL of this checkout's commit, instead of packing. It builds no other form.
 *
 * Usage: `npm run try:package -- [--package SOURCE | --no-image | --from-source] [--sent-code]`.
 */
import { chmod, link, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { commitText, runningCommit } from "../node/build.ts";
import { VERSION } from "../node/version.ts";
import { buildImage, buildPythonImage, makeBaseImage } from "./containers/image.ts";
import { Podman } from "./containers/podman.ts";
import { isInstalled } from "./containers/programs.ts";
import { tryContainerWithCode, tryPodWithCode } from "./containers/sentCode.ts";
import { makeDebianImage } from "./containers/service/debian.ts";
import { tryService } from "./containers/service/trial.ts";
import { step } from "./containers/step.ts";
import { tryContainer, tryPod } from "./containers/trials.ts";
import { buildForms } from "./distribution/buildForms.ts";
import { ARCHITECTURES, type Architecture } from "./distribution/form.ts";
import { tryWheel } from "./distribution/python/trial.ts";
import { tryArchive } from "./distribution/trial.ts";
import { listWheelNames } from "./distribution/wheel.ts";
import { checkCluster, checkSdks, checkVersion, install, pack, train } from "./package/installation.ts";
import { reviewInstallation } from "./package/review.ts";
import { useInstalledPrograms } from "./suite/programs.ts";

const PROGRAMS = ["podman", "runc", "debootstrap", "helm", "nfpm", "rpm", "openssl", "pg_ctlcluster"];
/** A name that breaks code which takes a path from a URL or gives one to a shell. */
const AWKWARD_FOLDER = "Hôpital Saint-Éloi";

/** Waits for all trials, even after a failure, so that none is running when its files are removed. */
async function allOf(trials: readonly Promise<unknown>[]): Promise<void> {
	const ends = await Promise.allSettled(trials);
	const failures = new Set(ends.flatMap((end) => (end.status === "rejected" ? [end.reason] : [])));
	if (failures.size === 1) throw [...failures][0];
	if (failures.size > 1) throw new AggregateError(failures, "The package failed its smoke tests.");
}

async function tryInFolder(folder: string, packed: Promise<string>): Promise<void> {
	const source = await packed;
	await step("install", () => install(source, folder));
	checkVersion(folder, runningCommit());
	console.log(`version: passed with commit ${commitText(runningCommit())}`);
	const { sizeBytes, components } = reviewInstallation(join(folder, "node_modules"));
	console.log(`review: passed with ${Math.round(sizeBytes / 1e6)} MB and ${components} components`);
	await checkSdks(folder);
	await checkCluster(folder);
	await step("three nodes", () => train(folder));
}

/**
 * Builds the `.tar.gz` and the wheel in the folder `forms`.
 * @returns the path of a link to the `.tar.gz`, which is alone in its folder
 */
async function buildArchive(folder: string, packed: Promise<string>): Promise<string> {
	const architectures = ARCHITECTURES.filter((arch) => arch === process.arch);
	const selection = { forms: ["tar", "wheel"], architectures, fast: true, tarball: await packed };
	await step("archive", () => buildForms(join(folder, "forms"), selection, () => undefined));

	const built = join(folder, `forms/althing-${VERSION}-linux-${process.arch}.tar.gz`);
	const archive = join(folder, "archive", basename(built));
	await mkdir(join(folder, "archive"));
	await link(built, archive);
	return archive;
}

async function tryInImage(
	folder: string,
	packed: Promise<string> | undefined,
	withSentCode: boolean,
): Promise<void> {
	const podman = new Podman(folder);
	try {
		await step("base image", () => makeBaseImage(podman, join(folder, "base"), withSentCode));
		const tarball = await packed;
		await step("image", () => buildImage(podman, tarball));
		await allOf([
			step("container", () => tryContainer(podman, folder)),
			step("pod", () => tryPod(podman, join(folder, "pod"))),
		]);
		if (withSentCode) await trySentCode(podman, folder);
	} finally {
		await podman.close();
	}
}

async function trySentCode(podman: Podman, folder: string): Promise<void> {
	await step("image with Python", () => buildPythonImage(podman));
	await step("sent code in a container", () => tryContainerWithCode(podman, join(folder, "container-code")));
	await step("sent code in the pod", () => tryPodWithCode(podman, join(folder, "pod-code")));
}

async function tryOnServer(folder: string, archive: Promise<string>, withSentCode: boolean): Promise<void> {
	const podman = new Podman(folder);
	try {
		const image = await step("Debian", () => makeDebianImage(podman, join(folder, "debian")));
		await tryService(podman, image, await archive, join(folder, "files"), withSentCode);
	} finally {
		await podman.close();
	}
}

function canBuildImage(): boolean {
	const missing = PROGRAMS.filter((program) => !isInstalled(program));
	if (process.getuid?.() !== 0) missing.push("root");
	if (missing.length === 0) return true;
	const message = `Testing the image and the service requires ${missing.join(", ")}.`;
	if (process.env.ALTHING_TEST_ALL === "1") throw new Error(message);
	console.log(message);
	return false;
}

const { values } = parseArgs({
	options: {
		package: { type: "string" },
		image: { type: "boolean", default: true },
		"from-source": { type: "boolean", default: false },
		"sent-code": { type: "boolean", default: false },
	},
	allowNegative: true,
});
const given = values.package;
if (given !== undefined && (values["from-source"] || values["sent-code"]))
	throw new Error("--package builds no image. Leave out --from-source and --sent-code.");

useInstalledPrograms();
const withImage = given === undefined && values.image && canBuildImage();
const folder = await mkdtemp(join(tmpdir(), "althing-trial-"));
try {
	// Other users must reach the unpacked archive, and a user namespace's root must reach the images.
	await chmod(folder, 0o711);
	const packed =
		given === undefined
			? step("pack", () => pack(join(folder, "packed")))
			: Promise.resolve(URL.canParse(given) ? given : resolve(given));
	const trials: Promise<unknown>[] = [tryInFolder(join(folder, AWKWARD_FOLDER), packed)];
	if (given === undefined && process.platform === "linux") {
		const archive = buildArchive(folder, packed);
		const unpacked = join(folder, `${AWKWARD_FOLDER} 2`);
		const wheels = listWheelNames(VERSION, process.arch as Architecture).map((name) =>
			join(folder, "forms", name),
		);
		trials.push(
			archive.then((path) => step("three nodes from the archive", () => tryArchive(path, unpacked))),
			archive.then(() => step("wheel", () => tryWheel(wheels, join(folder, "wheel é")))),
		);
		if (withImage)
			trials.push(
				tryInImage(folder, values["from-source"] ? undefined : archive, values["sent-code"]),
				tryOnServer(join(folder, "server"), archive, values["sent-code"]),
			);
	}
	await allOf(trials);
} finally {
	// Podman's clean-up processes may still write for a moment.
	await rm(folder, { recursive: true, force: true, maxRetries: 5 });
}
