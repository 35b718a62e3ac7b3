/**
 * Each release's own code wrote one report in complianceReports.json.br, on the log of
 * test/src/compliance/reporting/story.ts. The first release had no reports.
 */
import { readFileSync } from "node:fs";
import { mkdtempDisposable, open, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { verifyReport } from "../../node/compliance/reporting/verifyReport.ts";
import { parsePolicy } from "../../src/audit/notes/policy.ts";

type Issued = Readonly<Record<"report" | "bundle" | "policy", string>>;

const ISSUED: Record<string, Issued> = JSON.parse(
	brotliDecompressSync(readFileSync(new URL("./complianceReports.json.br", import.meta.url))).toString(),
);

async function verify({ report, bundle, policy }: Issued, allowsOtherText: boolean) {
	await using directory = await mkdtempDisposable(join(tmpdir(), "althing-report-"));
	await writeFile(join(directory.path, "log"), bundle);
	await using log = await open(join(directory.path, "log"));
	const trust = { policy: parsePolicy(Buffer.from(policy)) };
	return await verifyReport(Buffer.from(report), log, trust, allowsOtherText);
}

describe.each(Object.entries(ISSUED))("the compliance report of %s", { tags: ["core"] }, (_, issued) => {
	it("verifies by all the digests that its node logged", async () => {
		const { recomputed, regenerated } = await verify(issued, true);

		// The whole file is recomputed only until one of its sentences is reworded.
		const logged = issued.bundle.includes("resultsSha256") ? "results" : "root";
		expect(["file", logged]).toContain(recomputed);
		const report = Buffer.from(regenerated).toString();
		expect(await verify({ ...issued, report }, false)).toMatchObject({ recomputed: "file" });
	});

	it.each([false, true])(
		"fails once it is altered, if other text is allowed: %s",
		async (allowsOtherText) => {
			const report = issued.report.replace("too little evidence", "checks passed");
			await expect(verify({ ...issued, report }, allowsOtherText)).rejects.toMatchObject({
				code: "compliance.altered_report",
			});
		},
	);
});
