import { describe, expect, it, vi } from "vitest";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { LAWS } from "#src/audit/declarations/laws.ts";
import { encodeEntry } from "#src/audit/entry.ts";
import { CSV_TABLES, REPORT_FORMATS } from "#src/compliance/reporting/formats.ts";
import { recipeIn } from "#src/compliance/reporting/recipe.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { fields } from "#src/documents/blocks.ts";
import { pdfOf } from "#src/documents/pdf.ts";
import { AREA, Typesetter } from "#src/documents/typesetter.ts";
import { oscalErrors } from "./oscalSchema.ts";
import { added, hashOf, logOf, requested, trained } from "./story.ts";

const PURPOSE = '=1+1, "<script>"\u202e';
const LOG = logOf(
	[
		added("heart"),
		{ type: "processing.stated", dataset: "heart", facts: { purpose: PURPOSE, legalBasis: "public_task" } },
		...trained("first", "heart"),
		{
			type: "model.exported",
			job: "first",
			facts: { model: "m", format: "onnx", file: "m.onnx", sha256: hashOf(""), sizeBytes: 1 },
		},
		requested("R-1", "2026-01-01"),
		{ type: "erasure.ordered", dataset: "heart", facts: { reference: "R-1" } },
		{
			type: "compliance.applicability",
			actor: "officer",
			facts: { subject: "ccpa", excludedBecause: "![no business](there)" },
		},
	],
	"Łódź Больница 東",
);

function reportOf(order: Partial<ReportOrder>, log = LOG, problem?: string) {
	const reader = new ReportReader({
		software: "althing",
		laws: [...LAWS],
		scope: {},
		format: "html",
		...order,
	});
	for (const entry of log) reader.add(encodeEntry(entry));
	return reader.report(problem === undefined ? { verified: true } : { verified: false, problem });
}

const textOf = async (...given: Parameters<typeof reportOf>) =>
	Buffer.from(await render(reportOf(...given), readFonts)).toString();

/** What is drawn while a PDF is made. */
async function drawnIn(make: () => Promise<unknown>): Promise<{ line: string; yPt: number }[]> {
	const write = vi.spyOn(Typesetter.prototype, "write");
	await make();
	const drawn = write.mock.calls.map(([line, , yPt]) => ({ line, yPt }));
	write.mockRestore();
	return drawn;
}

describe("a report", () => {
	it.each(REPORT_FORMATS)(
		"as %s is made again from the recipe in it, on another day",
		{ tags: "slow" },
		async (format) => {
			const file = await render(reportOf({ format, laws: ["gdpr"] }), readFonts);
			vi.setSystemTime("2031-05-05");
			const again = await render(reportOf(recipeIn(file)), readFonts).finally(() => vi.useRealTimers());
			expect(Buffer.compare(file, again)).toBe(0);
		},
	);

	it("keeps its recipe when an organization's name looks like one", async () => {
		const log = logOf([added("heart")], "urn:althing:report:1:".padEnd(100, "A"));
		const report = reportOf({ format: "csv", table: "processing", laws: ["gdpr"] }, log);
		expect(recipeIn(await render(report, readFonts))).toEqual(report.recipe);
	});

	it("has no recipe when it is none, and no period without entries", () => {
		expect(() => recipeIn(Buffer.from("urn:althing:report:1:e30"))).toThrow("It is not a report");
		expect(() => reportOf({ scope: { to: "2020-01-01T00:00:00Z" } })).toThrow("no entry in this period");
	});

	it.each(["html", "json", "oscal", "dpv", "csv"] as const)("as %s passes no verdict", async (format) => {
		for (const log of [LOG, logOf([])])
			expect(await textOf({ format }, log)).not.toMatch(/complian[t]|undefined|NaN\b|\[object/);
	});

	it("cites entries for every check that has a result", () => {
		const checks = reportOf({}).assessment.laws.flatMap(({ controls }) =>
			controls.flatMap((one) => one.checks),
		);
		const decided = checks.filter(({ outcome }) => outcome !== "no_evidence");
		expect(decided.length).toBeGreaterThan(10);
		expect(decided.filter(({ entries }) => entries.length === 0)).toEqual([]);
	});

	it("as HTML shows gaps, keeps text text, and loads nothing", async () => {
		const html = await textOf({});
		expect(html).toContain('Retention date</th><td class="gap">not stated');
		expect(html).toContain("was still open after its deadline, 2026-01-01.");
		expect(html).not.toMatch(/<script|\u202e|src=|url\(|href="[^#]/);
		expect(await textOf({}, LOG, "entry 3 was changed.")).toContain(
			"fails verification: entry 3 was changed.",
		);
	});

	it("as PDF has the report's figures, and names beyond Latin-1", async () => {
		const report = reportOf({ format: "pdf", laws: ["gdpr"] });
		const text = (await drawnIn(() => render(report, readFonts))).map(({ line }) => line).join("|");
		expect(text).toContain("Łódź Больница [U+6771]");
		expect(text).toContain("epsilon 1.235 spent");
		expect(text).toContain(`GDPR controls|${Object.values(report.assessment.laws[0]!.counts).join("|")}|`);
	});

	it("as PDF is tagged, and loses nothing of a cell that is longer than a page", async () => {
		const blocks = [fields(["Members", `${"ж ".repeat(5000)}${"ж".repeat(500)}`])];
		const document = {
			title: "T",
			subtitle: "S",
			at: "2026-01-01",
			identifier: "i",
			sections: [{ title: "A", blocks }],
		};
		const drawn = await drawnIn(async () => {
			const pdf = Buffer.from(await pdfOf(document, await readFonts())).toString("latin1");
			for (const mark of ["/Marked true", "/Lang (en)", "/S /H2", "/Scope /Row", "/FontFile2"])
				expect(pdf).toContain(mark);
		});
		const onPages = drawn
			.filter(({ yPt }) => yPt < AREA.bottomPt)
			.flatMap(({ line }) => line.match(/ж/g) ?? []);
		expect(onPages).toHaveLength(5500);
	});

	it("as OSCAL is valid by NIST's schema, and refers only to what it has", async () => {
		for (const log of [LOG, logOf([])]) {
			const text = await textOf({ format: "oscal" }, log);
			expect(oscalErrors(JSON.parse(text))).toEqual([]);
			expect(oscalErrors(JSON.parse(text.replace("not-satisfied", "unknown")))).not.toEqual([]);
			const ids = text.match(/(?<="uuid": ")[^"]+/g)!;
			expect(new Set(ids).size).toBe(ids.length);
			expect(text.match(/(?<=-uuid": "|"#)[^"]+/g)!.filter((id) => !ids.includes(id))).toEqual([]);
			expect(text.includes("exclude-controls")).toBe(log === LOG);
			expect(text).not.toContain("![");
		}
	});

	it("as DPV says what was stated, and invents nothing", async () => {
		const [process] = JSON.parse(await textOf({ format: "dpv" }))["dpv:hasProcess"];
		expect(process["dpv:hasLegalBasis"]).toEqual([{ "@id": "eu-gdpr:A6-1-e" }]);
		expect(process["althing:notStated"]).toContain("retainUntil");
		expect(process).not.toHaveProperty("dpv:hasDataController");
	});

	it.each(CSV_TABLES)("as CSV of %s has even rows and no formula", async (table) => {
		const csv = await textOf({ format: "csv", table });
		const widths = csv
			.trim()
			.split("\r\n")
			.map((line) => line.replace(/"[^"]*"/g, "").split(",").length);
		expect(widths.length).toBeGreaterThan(1);
		expect(new Set(widths).size).toBe(1);
		expect(csv).not.toMatch(/,"?=/);
	});
});
