/**
 * Verifies a compliance report offline, by regenerating it from an exported log bundle and comparing the bytes. A
 * report in other words can only be compared with the digests that its node logged. Those expose a later change, but
 * not a false text that the node itself wrote, so its reader has to use the regenerated file.
 */
import type { FileHandle } from "node:fs/promises";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { parseBundleHeader } from "#src/audit/bundle/bundleHeader.ts";
import type { Trust } from "#src/audit/bundle/trust.ts";
import { type Verified, verifyExport } from "#src/audit/bundle/verify.ts";
import { decodeEntry, type FactsOf } from "#src/audit/entry.ts";
import { type Recipe, recipeIn } from "#src/compliance/reporting/recipe.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { resultsDigest } from "#src/compliance/reporting/results.ts";
import { SOFTWARE } from "../../version.ts";
import { readFonts } from "../../workers/pdfFonts.ts";

/** Large enough for any header that passes verification. */
const HEADER_BYTES = 2 ** 21;
/** A report prints the name of its software. A name of another form could be any text, so it is never reproduced. */
const RELEASE = /^althing \d+\.\d+\.\d+$/;
const NEWLINE = 0x0a;

export interface VerifiedReport {
	readonly recipe: Recipe;
	readonly log: Verified;
	/**
	 * What was recomputed and found equal: the whole `file`, its `results`, or only the `root` of its entries if the node
	 * logged no digest of the results. Except with `file`, the text is known only to be what the node logged.
	 */
	readonly recomputed: "file" | "results" | "root";
	/** The report as this build writes it. Every byte follows from the log. */
	readonly regenerated: Uint8Array;
}

/**
 * @param allowsOtherText only if the caller shows `regenerated` in place of the file
 * @throws AlthingError `audit.*` with the bundle's flaw, `compliance.no_report`, `compliance.other_release`,
 *   `compliance.short_bundle`, `compliance.other_log`, `compliance.altered_report`
 */
export async function verifyReport(
	file: Uint8Array,
	bundle: FileHandle,
	trust: Trust,
	allowsOtherText = false,
): Promise<VerifiedReport> {
	const recipe = recipeIn(file);
	const { software, logSize, root } = recipe;

	const log = await verifyExport(bundle.createReadStream({ start: 0, autoClose: false }), {
		...trust,
		partial: true,
	});
	if (log.from > 0 || log.to < logSize)
		throw new AlthingError(
			"compliance.short_bundle",
			`The report is based on entries 0 to ${logSize - 1}, but the bundle has ${log.from} to ${log.to - 1}. Ask for a complete bundle, exported after the report was generated.`,
		);

	const fileSha256 = toHex(sha256(file));
	if (software !== SOFTWARE && RELEASE.test(software)) {
		const { report } = await readReport(bundle, recipe, fileSha256).catch((cause: unknown) => {
			if (!hasCode(cause, "audit.bad_entry")) throw cause;
			const message = `The report was made by ${software}, whose log has entries that ${SOFTWARE} cannot read. Verify it with the release that made it.`;
			throw new AlthingError("compliance.other_release", message, {}, { cause });
		});
		const regenerated = await render(report, readFonts);
		if (equalBytes(regenerated, file)) return { recipe, log, recomputed: "file", regenerated };
	}

	const { report, logged } = await readReport(bundle, { ...recipe, software: SOFTWARE }, fileSha256);
	if (report.recipe.root !== root)
		throw new AlthingError(
			"compliance.other_log",
			"The report was generated from different entries than those in the bundle. It belongs to another node, or the log was rewritten.",
		);

	const regenerated = await render(report, readFonts);
	if (equalBytes(regenerated, file)) return { recipe, log, recomputed: "file", regenerated };

	if (logged === undefined)
		throw new AlthingError(
			"compliance.altered_report",
			"The report does not match the log. The file was modified, or saved again by another program. Do not rely on it.",
		);
	const { resultsSha256 } = logged;
	if (resultsSha256 !== undefined && resultsSha256 !== resultsDigest(report))
		throw new AlthingError(
			software === SOFTWARE ? "compliance.altered_report" : "compliance.other_release",
			"The node logged this file, but with results that this build does not find in the log. Either its build has other checks, or it misreported. Do not rely on the report unless the build that made it verifies it.",
		);
	if (!allowsOtherText)
		throw new AlthingError(
			"compliance.other_release",
			`The node logged this report, but regenerating it gives a different text. Either the node's version words its reports differently, or the node altered the text. Verify the report with the version that made it, or pass --output FILE and read the regenerated report.`,
		);
	return { recipe, log, recomputed: resultsSha256 === undefined ? "root" : "results", regenerated };
}

/** Returns the report that follows from the bundle, and the log's record of the file with this digest. */
async function readReport(bundle: FileHandle, recipe: Recipe, fileSha256: string) {
	const reader = new ReportReader(recipe);
	let logged: FactsOf<"report.made"> | undefined;
	let read = 0;
	for await (const leaf of leavesOf(bundle)) {
		if (read++ < recipe.logSize) reader.add(leaf);
		else logged ??= recordOfReport(leaf, fileSha256);
	}
	return { report: reader.report({ verified: true }), logged };
}

/** Returns the facts of a leaf that records the making of this file. Other leaves may have types of a later release. */
function recordOfReport(leaf: Buffer, fileSha256: string): FactsOf<"report.made"> | undefined {
	if (!leaf.includes(fileSha256)) return undefined;
	const entry = decodeEntry(leaf);
	return entry.type === "report.made" && entry.facts.sha256 === fileSha256 ? entry.facts : undefined;
}

async function* leavesOf(bundle: FileHandle): AsyncGenerator<Buffer> {
	const { buffer, bytesRead } = await bundle.read(Buffer.alloc(HEADER_BYTES), { position: 0 });
	const start = parseBundleHeader(buffer.subarray(0, bytesRead)).sizeBytes;
	let rest = Buffer.alloc(0);
	for await (const piece of bundle.createReadStream({ start, autoClose: false })) {
		rest = Buffer.concat([rest, piece]);
		for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
			yield rest.subarray(0, end);
			rest = rest.subarray(end + 1);
		}
	}
}
