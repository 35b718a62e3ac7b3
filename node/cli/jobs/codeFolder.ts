/** Reads the folder of `job submit --code`, and lists for the submitter what would leave. */
import { isUtf8 } from "node:buffer";
import { lstat, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../../crypto/error.ts";
import type { BundleFile } from "../../api/jobs/trainers.ts";
import { type Bundle, badBundle, bundleOf, notText, requireRoom } from "../../trainers/bundle.ts";
import { printable, table } from "../common/text.ts";

/** Hidden files, what tools generate, and the job file, whose edits are no new version of the code. */
const LEFT_OUT = /(^|\/)(\.[^/]*|__pycache__|venv)$|^job\.yaml$/;

export interface CodeFolder extends Bundle {
	readonly leftOut: readonly string[];
}

/** @throws AlthingError `usage.unreadable_file`, `trainer.bad_bundle` */
export async function readCodeFolder(folder: string): Promise<CodeFolder> {
	const files: BundleFile[] = [];
	const leftOut: string[] = [];
	let sizeBytes = 0;

	async function read(below: string): Promise<void> {
		for (const name of (await readdir(join(folder, below))).sort()) {
			const path = below + name;
			const status = await lstat(join(folder, path));
			if (LEFT_OUT.test(path)) leftOut.push(path);
			else if (status.isDirectory()) await read(`${path}/`);
			else if (status.isFile()) {
				sizeBytes += status.size;
				requireRoom(files.length + 1, sizeBytes);
				const bytes = await readFile(join(folder, path));
				if (!isUtf8(bytes)) throw notText(path);
				files.push({ path, text: bytes.toString() });
			} else throw badBundle(`${path} is a link or a special file. Replace it with a copy`);
		}
	}

	await read("").catch((cause: Error) => {
		if (cause instanceof AlthingError) throw cause;
		const message = `Cannot read the folder ${folder}: ${cause.message}.`;
		throw new AlthingError("usage.unreadable_file", message, { folder }, { cause });
	});
	return { ...bundleOf(files), leftOut };
}

export function codeFolderText({ code, files, leftOut }: CodeFolder): string {
	const rows = files.map(({ path, text }) => [path, Buffer.byteLength(text)]);
	return [
		`Version ${code.slice(0, 12)} has these files. Every member can read them once your organization has approved them.`,
		table(["FILE", "BYTES"], rows, ""),
		...(leftOut.length === 0 ? [] : [`Left out: ${printable(leftOut.join(", "))}`]),
	].join("\n");
}
