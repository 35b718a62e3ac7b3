import { describe, expect, it } from "vitest";
import { assessmentText, controlText } from "#node/cli/compliance/statusText.ts";
import { CONTROL_STATES, LAWS, type Law } from "#src/audit/declarations/laws.ts";
import { encodeEntry } from "#src/audit/entry.ts";
import { CHECKS } from "#src/compliance/checks/allChecks.ts";
import type { Report } from "#src/compliance/reporting/report.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { documentOf } from "#src/compliance/reporting/sections/sections.ts";
import { type Block, linesOf, type Text } from "#src/documents/blocks.ts";
import { changed, type Draft, draft, job, KEPT, STARTED, written } from "../keptLog.ts";
import { automatic, EXACT, FAILING, PASSING, UNKNOWN } from "../outcomes.ts";

function reportOf(drafts: readonly Draft[], order: Partial<ReportOrder> = {}): Report {
	const usual = { software: "althing", scope: {}, format: "html" } as const;
	const reader = new ReportReader({ ...usual, laws: [...LAWS], ...order });
	for (const entry of written(drafts)) reader.add(encodeEntry(entry));
	return reader.report({ verified: true });
}

function textsOf(block: Block): Text[] {
	if (block.kind === "fields") return block.fields.flat();
	if (block.kind === "table") return [...block.columns.map(([title]) => title), ...block.rows.flat()];
	return "text" in block ? [block.text] : [block.title];
}

const textOf = (blocks: readonly Block[]) => blocks.flatMap(textsOf).flatMap(linesOf).join("\n");
const summaryOf = (report: Report) => textOf(documentOf(report).sections[0]!.blocks);
const controlsOf = ({ assessment }: Report) => assessment.laws.flatMap(({ controls }) => controls);
const by = (actor: string, drafts: readonly Draft[]) => drafts.map((entry) => ({ ...entry, actor }));

const manyExact = changed(
	"job.proposed",
	{ privacy: undefined },
	["k1", "k2", "k3", "k4", "k5"].flatMap((id) => job(id)),
);
const LOGS: readonly (readonly Draft[])[] = [
	STARTED,
	KEPT,
	by("data-directory", EXACT),
	[...KEPT, ...manyExact],
	[...KEPT, ...automatic(manyExact)],
	[
		...KEPT,
		draft("compliance.applicability", { subject: "GDPR-20", excludedBecause: "All are in the EEA." }),
	],
	[
		...KEPT,
		draft(
			"data.used",
			{ use: "privacy_audit", columns: ["x"], recordsAtMost: 9 },
			{ job: "q1", dataset: "wards" },
		),
	],
	...[...FAILING, ...UNKNOWN, ...PASSING].map(([, drafts]) => drafts),
];

describe("on logs of every outcome", { tags: "slow", timeout: 60_000 }, () => {
	let made: Report[] | undefined;
	const reports = () => {
		made ??= LOGS.map((drafts) => reportOf(drafts));
		return made;
	};

	it("findings and remedies are whole sentences, and every failure has a remedy", () => {
		const checks = reports()
			.flatMap(controlsOf)
			.flatMap(({ checks }) => checks);
		const drafted = reports().flatMap(({ registers }) => registers.impact.flatMap(({ items }) => items));
		const texts = new Set([
			...checks.flatMap(({ finding, remedy }) => [finding, remedy ?? []].flat()),
			...drafted.flatMap(({ question, finding }) => (question === "Purpose" ? [] : (finding ?? []))),
		]);
		expect(texts.size).toBeGreaterThan(2 * Object.keys(CHECKS).length);
		expect([...texts].filter((text) => !/^[A-Z]\w* \S+ .*\.$/.test(text))).toEqual([]);
		const fragments = /^(Fails|Holds|Unknown) for|; |(?<!verification): |\d{4}-\d\d-\d\dT/;
		expect([...texts].filter((text) => fragments.test(text))).toEqual([]);
		expect(checks.filter(({ outcome, remedy }) => outcome === "failed" && remedy === undefined)).toEqual([]);
	});

	it("documents and the CLI show no key, code, JSON or wrong plural", () => {
		const lines = new Set(
			reports().flatMap((report) => [
				...documentOf(report)
					.sections.slice(0, -1)
					.flatMap(({ blocks }) => textOf(blocks).split("\n")),
				...[assessmentText(report.assessment, String), ...controlsOf(report).map(controlText)].flatMap(
					(text) => text.split("\n"),
				),
			]),
		);
		const keys =
			/\b[a-z]+(_[a-z]+|[A-Z][a-z]+)|\b[a-z]{3,}\.(?!yaml)[a-z]{3,}|[{}]|undefined|null|NaN|data-directory/;
		const plurals =
			/(?<![\d.,-])\b1 (more )?(job|dataset|check|control|attestation|model|column|file|difference|record|hour|case)s\b|\(s\)/;
		const singulars =
			/\b([02-9]|\d\d+) (more )?(job|dataset|check|control|attestation|model(?! files)|column|difference)\b/;
		// Users chose these names, or must type these settings.
		const unquoted = [...lines].map((line) =>
			line.replace(
				/“[^”]*”|policy\.(exactDisclosures|autoApproveJobs)|require_approval|ccpa-opt_out|^1: lastName$/g,
				"“”",
			),
		);
		for (const pattern of [keys, plurals, singulars])
			expect(unquoted.filter((line) => pattern.test(line))).toEqual([]);
	});

	it("the counts of the summary are those of the controls and of the evidence", () => {
		const numbersIn = (text: string) => (text.match(/\b(\d+|none)\b/g) ?? []).map((one) => Number(one) || 0);
		for (const report of reports()) {
			const { sections } = documentOf(report);
			const tables = (title: string) =>
				sections
					.find((one) => one.title.startsWith(title))!
					.blocks.flatMap((one) => (one.kind === "table" ? [one] : []));
			for (const [at, { law, result }] of report.assessment.laws.entries()) {
				const states = tables(`${law.toUpperCase()} controls`)[0]!.rows.map((row) => linesOf(row.at(-1)!)[0]);
				const counts = CONTROL_STATES.map(
					(state) => states.filter((one) => one === state.replaceAll("_", " ")).length,
				);
				expect(numbersIn(tables("Summary")[0]!.rows[at]!.flatMap(linesOf).join(" "))).toEqual([
					states.length,
					...counts,
				]);

				const rows = tables(`${law.toUpperCase()} evidence`).flatMap(({ rows }) =>
					rows.map((row) => row.flatMap(linesOf)),
				);
				const outcomes = [...new Map(rows.map(([text, outcome]) => [text, outcome])).values()];
				const count = (...wanted: string[]) => outcomes.filter((one) => wanted.includes(one!)).length;
				const checks = ["passed", "failed", "no evidence"];
				expect(numbersIn(result!)).toEqual([
					...(count("failed") > 0 ? [count("failed"), counts[CONTROL_STATES.indexOf("check_failed")]] : []),
					count(...checks),
					...checks.map((one) => count(one)),
					outcomes.length - count(...checks),
					count("valid"),
				]);
				expect(summaryOf(report)).toContain(result);
			}
		}
	});

	it("the summary states every failed finding", () => {
		for (const report of reports()) {
			const summary = summaryOf(report);
			const failures = controlsOf(report).flatMap(({ checks }) =>
				checks.filter(({ outcome }) => outcome === "failed"),
			);
			expect(failures.filter(({ finding }) => !summary.includes(finding))).toEqual([]);
		}
	});
});

describe("an exact job", () => {
	const notPassed = (report: Report) =>
		controlsOf(report).flatMap(({ id, state }) => (state === "checks_passed" ? [] : `${id} ${state}`));

	it.each([
		["ann", "the holder of token “ann”"],
		["Ann Lee (signed in, sso:ab12)", "Ann Lee (signed in, sso:ab12)"],
		["Ann Lee (unverified)", "Ann Lee (name unverified)"],
		["data-directory", "an unnamed administrator"],
	])("that %s approved fails nothing, stays visible, and is no evidence of anonymity", (actor, approver) => {
		const report = reportOf(by(actor, EXACT));
		expect(notPassed(report)).toEqual(
			["GDPR-22", "CCPA-13", "CCPA-14"].map((id) => `${id} too_little_evidence`),
		);
		const text = `Job “j1” reveals exact results, without differential privacy. It was approved by ${approver} on 2026-03-01 00:00 UTC.`;
		expect(summaryOf(report)).toContain(text);
		expect(assessmentText(report.assessment, String)).toContain(text);
		expect(controlText(controlsOf(report).find(({ id }) => id === "GDPR-03")!)).toContain(text);
	});

	it.each<[Law, string]>([
		["gdpr", "GDPR-03"],
		["hipaa", "HIPAA-P01"],
		["ccpa", "CCPA-15"],
	])("that the policy accepted fails minimization under %s", (law, control) => {
		const report = reportOf(automatic(EXACT), { laws: [law] });
		expect(notPassed(report)).toContain(`${control} check_failed`);
		expect(summaryOf(report)).toContain("“olga”, and no second person approved it.");
	});

	it("of another member is not said to be submitted here", () => {
		const received = automatic(EXACT).map((one) =>
			one.type === "job.proposed" ? { ...one, actor: one.facts.submitter.peer } : one,
		);
		expect(summaryOf(reportOf(received))).toContain(
			"The node accepted it automatically, and no person approved it.",
		);
	});

	it("that was submitted here names its submitter and the setting", () => {
		const own = automatic(EXACT).map((one) => (one.type === "job.proposed" ? { ...one, actor: "ann" } : one));
		const text = controlText(controlsOf(reportOf(own)).find(({ id }) => id === "GDPR-03")!).replace(
			/\s+/g,
			" ",
		);
		expect(text).toContain("submitted by the holder of token “ann”, and no second person approved it");
		expect(text).toMatch(/policy.exactDisclosures.*require_approval.*althing approval grant/);
	});

	it("is named with its ID only if another job has its name, and is listed even among many", () => {
		const report = reportOf([...KEPT, ...changed("job.proposed", { name: "twin" }, manyExact)]);
		expect(summaryOf(report)).toContain("lists 3 more jobs with exact results");
		const jobs = documentOf(report).sections.find(({ title }) => title === "Jobs")!;
		expect(textOf(jobs.blocks).match(/Job “twin” \(k\d\) reveals/g)).toHaveLength(5);
	});
});

it("an earlier release's job that matched records is no evidence that all results have noise", () => {
	const matched = changed("job.proposed", { comparesKeys: true });
	const outcomes = (drafts: Draft[]) => {
		const checks = controlsOf(reportOf(drafts)).flatMap(({ checks }) => checks);
		return ["jobs.private", "jobs.exact_approved"].map((id) => checks.find((one) => one.id === id)?.outcome);
	};
	expect(outcomes(matched)).toEqual(["no_evidence", "passed"]);
	expect(outcomes(automatic(matched))).toEqual(["no_evidence", "no_evidence"]);
});

it("a job without a logged proposal is not attributed to the holder of a token", () => {
	const report = reportOf(
		by(
			"peerB",
			KEPT.filter(({ type }) => type !== "job.proposed"),
		),
	);
	expect(report.registers.jobs.map(({ proposedBy }) => proposedBy)).toEqual([null]);
});

it("HIPAA-B01 states the yearly report of small breaches", () => {
	const { requirement } = controlsOf(reportOf(KEPT)).find(({ id }) => id === "HIPAA-B01")!;
	expect(requirement).toMatch(
		/fewer than 500 individuals are logged.*60 days after the end of the calendar year.*164\.408\(c\)/,
	);
});
