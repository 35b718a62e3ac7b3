/** Reads the folder of `job submit --code`, and lists for the submitter what would leave. */
import { isUtf8 } from "node:buffer";
import { lstat, readdir, readFile } from "node:fs/promises";
import { join, normalize, sep } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { formatOption } from "#src/shell.ts";
import type { BundleFile } from "../../api/jobs/trainers.ts";
import { type Bundle, badBundle, bundleOf, notText, requireRoom, SCRIPT } from "../../trainers/bundle.ts";
import { printable, table } from "../common/text.ts";
import { enterFolder, type IgnoreRules, isIgnored, readIgnoreRules } from "./gitIgnore.ts";
import { isNamedLikeRecords, looksLikeRecords } from "./recordLikeness.ts";

/** Hidden files, what tools generate, and the job file, whose edits are no new version of the code. */
const LEFT_OUT = /(^|\/)(\.[^/]*|__pycache__|venv)$|^job\.yaml$/;

export interface CodeFolder extends Bundle {
	readonly leftOut: readonly string[];
}

interface Listing {
	readonly sent: { readonly path: string; readonly sizeBytes: number }[];
	readonly leftOut: string[];
}

/**
 * @param include paths in the folder to send even if Git ignores them or they look like records
 * @throws AlthingError `usage.unreadable_file`, `trainer.bad_bundle`
 */
export async function readCodeFolder(folder: string, include: readonly string[] = []): Promise<CodeFolder> {
	const named = include.map((path) => normalize(path).replaceAll(sep, "/"));
	try {
		const listing = await listFiles(folder, named);
		requireListed(listing, named);
		return { ...bundleOf(await readFiles(folder, listing, named)), leftOut: listing.leftOut };
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		const message = `Cannot read the folder ${folder}: ${(cause as Error).message}.`;
		throw new AlthingError("usage.unreadable_file", message, { folder }, { cause });
	}
}

export function codeFolderText({ code, files, leftOut }: CodeFolder): string {
	const rows = files.map(({ path, text }) => [path, Buffer.byteLength(text)]);
	return [
		`Version ${code.slice(0, 12)} has these files. Every member can read them once your organization has approved them.`,
		table(["FILE", "BYTES"], rows, ""),
		...(leftOut.length === 0 ? [] : [`Left out: ${printable(leftOut.join(", "))}`]),
	].join("\n");
}

async function listFiles(folder: string, named: readonly string[]): Promise<Listing> {
	const { sent, leftOut }: Listing = { sent: [], leftOut: [] };

	async function list(below: string, rules: IgnoreRules, isInIgnored: boolean): Promise<void> {
		for (const name of (await readdir(join(folder, below))).sort()) {
			const path = below + name;
			const status = await lstat(join(folder, path));
			const ignored = isInIgnored || isIgnored(rules, name, status.isDirectory());
			const isWanted = named.some((one) => one === path || one.startsWith(`${path}/`));
			if (LEFT_OUT.test(path) || (ignored && !isWanted)) leftOut.push(path);
			else if (status.isDirectory()) await list(`${path}/`, enterFolder(rules, name), ignored);
			else if (status.isFile()) sent.push({ path, sizeBytes: status.size });
			else throw badBundle(`${printable(path)} is a link or a special file. Replace it with a copy`);
		}
	}

	await list("", readIgnoreRules(folder), false);
	return { sent, leftOut };
}

function requireListed({ sent, leftOut }: Listing, named: readonly string[]): void {
	const absent = named.find((one) => !sent.some(({ path }) => path === one));
	if (absent !== undefined)
		throw badBundle(
			`--include ${printable(absent)} does not match a file that can be sent. Pass the path of a file that is not hidden, relative to the code folder`,
		);
	if (leftOut.includes(SCRIPT))
		throw badBundle(`Git ignores ${SCRIPT}. Change that rule, or add --include ${SCRIPT}`);
}

async function readFiles(folder: string, { sent }: Listing, named: readonly string[]): Promise<BundleFile[]> {
	// Before the size, which records often exceed.
	const unnamed = sent.map(({ path }) => path).filter((path) => !named.includes(path));
	refuseRecords(unnamed.filter(isNamedLikeRecords));
	requireRoom(
		sent.length,
		sent.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
	);

	const files: BundleFile[] = [];
	for (const { path } of sent) {
		const bytes = await readFile(join(folder, path));
		if (!isUtf8(bytes)) throw notText(path);
		files.push({ path, text: bytes.toString() });
	}

	const alike = files.filter(({ path, text }) => !named.includes(path) && looksLikeRecords(path, text));
	refuseRecords(alike.map(({ path }) => path));
	return files;
}

function refuseRecords(paths: readonly string[]): void {
	if (paths.length === 0) return;
	const [list, flags] = [
		paths.join(", "),
		paths.map((path) => formatOption("--include", path)).join(" "),
	].map(printable);
	throw badBundle(
		`there seem to be data records in ${list}, and every member would be able to read them. Move records out of the folder, or list them in .gitignore. To send public data, add ${flags}`,
	);
}
