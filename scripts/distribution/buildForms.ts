/** Builds the npm tarball, assembles a directory from it for each processor, and wraps that in each form. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isInstalled } from "../containers/programs.ts";
import { pack } from "../package/installation.ts";
import { NOTICES_FILE } from "../package/notices.ts";
import { SBOM_FILE } from "../package/sbom.ts";
import * as allForms from "./allForms.ts";
import { unpackPackage } from "./dependencies.ts";
import { assembleDirectory } from "./directory.ts";
import { ARCHITECTURES, type Architecture, type Form } from "./form.ts";

const FORMS: Readonly<Record<string, Form>> = allForms;
/** The time that npm gives to the files of a tarball. ZIP files cannot hold a time before 1980. */
const DEFAULT_TIME = new Date("1985-10-26T08:15:00Z");

export interface Selection {
	readonly forms: readonly string[];
	readonly architectures: readonly Architecture[];
	/** Whether to compress at the fastest level. */
	readonly fast?: boolean;
	/** An npm tarball to use instead of packing the sources. */
	readonly tarball?: string | undefined;
}

export const EVERYTHING: Selection = { forms: Object.keys(FORMS), architectures: ARCHITECTURES };

/** Returns one sentence for each program that these forms need and this machine lacks. */
export function findMissingTools(forms: readonly string[]): string[] {
	const missing = forms.flatMap((name) => FORMS[name]!.findMissingTools());
	if (!isInstalled("tar"))
		missing.push("Unpacking the dependencies needs tar. Install the package of that name.");
	return [...new Set(missing)];
}

/**
 * Replaces `output` with the npm tarball and the forms, and the SBOM and notices of each. A failed build leaves no
 * `output`, so that a part cannot be taken for the whole.
 */
export async function buildForms(
	output: string,
	selection: Selection,
	print: (line: string) => void,
): Promise<void> {
	const modifiedAt = findSourceTime();
	const scratch = mkdtempSync(join(tmpdir(), "althing-package-"));
	try {
		// The given tarball may be in `output`.
		const tarball = join(scratch, "package.tgz");
		if (selection.tarball === undefined) print("Packing the npm tarball.");
		copyFileSync(selection.tarball ?? (await pack(join(scratch, "packed"))), tarball);
		const unpacked = join(scratch, "package");
		await unpackPackage(tarball, unpacked);
		const { version } = JSON.parse(readFileSync(join(unpacked, "package.json"), "utf8"));

		rmSync(output, { recursive: true, force: true });
		mkdirSync(output, { recursive: true });
		try {
			copyFileSync(tarball, join(output, `althing-${version}.tgz`));
			copyContentsList(unpacked, join(output, `althing-${version}`));
			for (const arch of selection.architectures) {
				const name = `althing-${version}-linux-${arch}`;
				const directory = join(scratch, name);
				print(`Assembling ${name}.`);
				await assembleDirectory(tarball, directory, arch, modifiedAt);
				copyContentsList(directory, join(output, name));
				for (const form of selection.forms) {
					print(`Building the form ${form} for ${arch}.`);
					const input = { directory, version, arch, modifiedAt, fast: selection.fast === true, output };
					await FORMS[form]!.build({ ...input, scratch: mkdtempSync(join(scratch, `${form}-`)) });
				}
			}
		} catch (error) {
			rmSync(output, { recursive: true, force: true });
			throw error;
		}
	} finally {
		rmSync(scratch, { recursive: true, force: true });
	}
}

function copyContentsList(folder: string, prefix: string): void {
	copyFileSync(join(folder, SBOM_FILE), `${prefix}.cdx.json`);
	copyFileSync(join(folder, NOTICES_FILE), `${prefix}.notices.txt`);
}

/** Returns SOURCE_DATE_EPOCH (https://reproducible-builds.org/specs/source-date-epoch/), or else the commit's time. */
function findSourceTime(): Date {
	const stated = process.env.SOURCE_DATE_EPOCH;
	if (stated !== undefined) {
		if (!/^\d{1,10}$/.test(stated))
			throw new Error("SOURCE_DATE_EPOCH must be a number of seconds since 1970.");
		return new Date(Number(stated) * 1000);
	}
	const { status, stdout } = spawnSync("git", ["log", "-1", "--no-show-signature", "--format=%ct"], {
		cwd: import.meta.dirname,
		encoding: "utf8",
	});
	return status === 0 ? new Date(Number(stdout) * 1000) : DEFAULT_TIME;
}
