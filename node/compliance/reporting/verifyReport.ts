/**
 * Verifies a compliance report offline, by regenerating it from an exported log bundle and comparing the
 * bytes.
 */
import type { FileHandle } from "node:fs/promises";
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { parseBundleHeader } from "../../../src/audit/bundle/bundleHeader.ts";
import type { Trust } from "../../../src/audit/bundle/trust.ts";
import { type Verified, verifyExport } from "../../../src/audit/bundle/verify.ts";
import { type Recipe, recipeIn } from "../../../src/compliance/reporting/recipe.ts";
import { render } from "../../../src/compliance/reporting/render.ts";
import { ReportReader } from "../../../src/compliance/reporting/reportReader.ts";
import { SOFTWARE } from "../../version.ts";
import { readFonts } from "../../workers/pdfFonts.ts";

/** Large enough for any header that passes verification. */
const HEADER_BYTES = 2 ** 21;
const NEWLINE = 0x0a;

/**
 * @throws AlthingError `audit.*` with the bundle's flaw, `compliance.no_report`, `compliance.other_release`,
 *   `compliance.short_bundle`, `compliance.other_log`, `compliance.altered_report`
 */
export async function verifyReport(
	file: Uint8Array,
	bundle: FileHandle,
	trust: Trust,
): Promise<{ recipe: Recipe; log: Verified }> {
	const recipe = recipeIn(file);
	const { software, logSize, root } = recipe;
	if (software !== SOFTWARE)
		throw new AlthingError(
			"compliance.other_release",
			`The report was made by ${software}, and this is ${SOFTWARE}. Verify it with the release that made it.`,
		);
	const log = await verifyExport(bundle.createReadStream({ start: 0, autoClose: false }), {
		...trust,
		partial: true,
	});
	if (log.from > 0 || log.to < logSize)
		throw new AlthingError(
			"compliance.short_bundle",
			`The report is based on entries 0 to ${logSize - 1}, but the bundle has ${log.from} to ${log.to - 1}. Ask for a complete bundle, exported after the report was generated.`,
		);
	const reader = new ReportReader(recipe);
	let read = 0;
	for await (const leaf of leavesOf(bundle)) if (read++ < logSize) reader.add(leaf);
	const report = reader.report({ verified: true });
	if (report.recipe.root !== root)
		throw new AlthingError(
			"compliance.other_log",
			"The report was generated from different entries than those in the bundle. It belongs to another node, or the log was rewritten.",
		);
	if (!equalBytes(await render(report, readFonts), file))
		throw new AlthingError(
			"compliance.altered_report",
			"The report does not match the log. The file was modified, or saved again by another program. Do not rely on it.",
		);
	return { recipe, log };
}

async function* leavesOf(bundle: FileHandle): AsyncGenerator<Uint8Array> {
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
