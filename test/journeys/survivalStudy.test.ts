/** Three hospitals study the survival of 17,549 patients: first with noise, as the charter requires, then exactly. */
import { expect, it } from "vitest";
import type { FederationView } from "../../node/index.ts";
import type { CoxFit, KaplanMeier } from "../../src/techniques/study/contract/answer.ts";
import { approveJob, approveRequests, foundFederation, registerParts } from "./federation.ts";
import references from "./references.json" with { type: "json" };
import { readTable } from "./tables.ts";
import { JOURNEY_TIMEOUT_MS, type Terminal } from "./terminal.ts";

const reference = references.nafld1;
/** An exact study groups the times. */
const EXACT_CURVE_TOLERANCES = reference.days.map(() => 0.01);
/** At least six standard deviations of the noise, which grows as fewer patients are at risk. */
const NOISED_CURVE_TOLERANCES = [0.01, 0.016, 0.025, 0.04, 0.07];
/** These also allow for the private model's weights and parametric baseline. */
const NOISED_COX_TOLERANCES: Record<string, number> = { age: 0.012, male: 0.18 };

const SCHEMA = `
name: patients
label: { kind: none }
features:
  scale: symmetric
  columns:
    age: { kind: number, unit: years, bounds: [18, 100] }
    male: { kind: yes-no }
    bmi: { kind: number, bounds: [5, 100], missing: 25 }
    futime: { kind: number, unit: days, bounds: [0, 7500] }
    status: { kind: yes-no }
ignore: [rownames, id, weight, height, case.id]
`;

const PRIVATE_STUDY = `
name: private-survival
technique: study
data: { set: patients }
privacy: { mechanism: distributed_gaussian, epsilon: 5 }
analyses:
  - { kind: kaplan_meier, time: futime, event: status, by: male }
  - { kind: cox, formula: "Surv(futime, status) ~ age + male" }
`;

const EXACT_STUDY = `
name: exact-survival
technique: study
data: { set: patients }
privacy: { mechanism: none }
analyses:
  - { kind: kaplan_meier, time: futime, event: status, by: male, times: [${reference.days}] }
  - { kind: cox, formula: "Surv(futime, status) ~ age + male + bmi" }
  - { kind: kaplan_meier, time: futime, event: status, times: [${reference.days}] }
`;

interface Study {
	readonly id: string;
	readonly answer: { readonly analyses: readonly [KaplanMeier, CoxFit, KaplanMeier?] };
}

it("runs a survival study, and writes its report", {
	tags: "operations",
	timeout: JOURNEY_TIMEOUT_MS,
}, async () => {
	const members = await foundFederation();
	const [founder, ...others] = members;
	await registerParts(members, "patients", readTable("nafld1"), SCHEMA);
	founder.write("private.yaml", PRIVATE_STUDY);
	founder.write("exact.yaml", EXACT_STUDY);

	await founder.run("job submit private.yaml");
	const noised = await finishStudy(others);
	expectNearReference(noised);
	await expectReport(others[0], noised, /differentially private with epsilon 5 /);

	await expect(founder.run("job submit exact.yaml")).rejects.toThrow(/allowExactResults/);
	await allowExactResults(members);

	await founder.run("job submit exact.yaml");
	const exact = await finishStudy(others);
	expectReference(exact);
	await expectReport(
		others[0],
		exact,
		/17,549 records.*4,961 incomplete.*male no 1 \(reference\) yes 1\.4[34]\d? \(1\.2[78]\d? to 1\.6[23]\d?\)/,
	);

	await others[0].run(`job report ${exact.id} --out report.pdf`);
	expect(others[0].read("report.pdf")).toMatch(/^%PDF-.*%%EOF\s*$/s);
	await Promise.all(members.map((member) => member.stop()));
});

/** Approves the submitted study, and returns it as the first approver sees it at its end. */
async function finishStudy(approvers: readonly [Terminal, Terminal, ...Terminal[]]): Promise<Study> {
	const job = await approveJob(approvers);
	await approvers[0].run(`job watch ${job}`);
	return approvers[0].json<Study>(`job show ${job}`);
}

async function allowExactResults(
	members: readonly [Terminal, Terminal, Terminal, ...Terminal[]],
): Promise<void> {
	const [founder, seconder] = members;
	const before = await founder.json<FederationView>("federation show");
	founder.write("rules.yaml", "privacyFloor: { allowExactResults: true }");

	await founder.run("federation amend --rules rules.yaml");
	await approveRequests(seconder, 1);
	await founder.waitFor(
		"federation show",
		(now: FederationView) => now.charterVersion > before.charterVersion || undefined,
	);
}

/** @param tolerances the largest error on each of the reference's days */
function expectCurves(
	{ curves }: KaplanMeier,
	expected: readonly { survival: number[] }[],
	tolerances: readonly number[],
): void {
	for (const [group, { survival }] of expected.entries())
		for (const [place, day] of reference.days.entries()) {
			const point = curves[group]!.points.findLast(({ time }) => time <= day)!;
			expect(Math.abs(point.estimate! - survival[place]!), `day ${day}`).toBeLessThan(tolerances[place]!);
		}
}

function expectNearReference({ answer }: Study): void {
	const [survival, cox] = answer.analyses;
	expectCurves(survival, reference.curves, NOISED_CURVE_TOLERANCES);

	for (const [place, { term, estimate, standardError }] of reference.cox.coefficients.entries()) {
		const found = cox.coefficients[place]!;
		expect(Math.abs(found.estimate! - estimate), term).toBeLessThan(NOISED_COX_TOLERANCES[term]!);
		expect(found.standardError, term).toBeGreaterThan(0.8 * standardError);
		expect(found.standardError, term).toBeLessThan(2.5 * standardError);
	}
}

function expectReference({ answer }: Study): void {
	const [survival, cox, overall] = answer.analyses;
	expect(survival.curves).toMatchObject(reference.curves.map(({ records, events }) => ({ records, events })));
	expectCurves(survival, reference.curves, EXACT_CURVE_TOLERANCES);
	expectCurves(overall!, [reference.overall], EXACT_CURVE_TOLERANCES);
	expect(Math.sqrt(survival.logRank!.statistic)).toBeCloseTo(Math.sqrt(reference.logRank), 1);

	expect(cox).toMatchObject({
		records: reference.stratifiedCox.records,
		coefficients: reference.stratifiedCox.coefficients.map(({ term, estimate, standardError }) => ({
			term,
			estimate: expect.closeTo(estimate, 6),
			standardError: expect.closeTo(standardError, 6),
		})),
	});
}

async function expectReport(member: Terminal, { id, answer }: Study, statement: RegExp): Promise<void> {
	await member.run(`job report ${id} --out ${id}.html`);
	await member.run(`job report ${id} --out ${id}.csv`);
	const html = member.read(`${id}.html`);
	const text = html.replace(/<style.*?<\/style>|<[^>]*>/gs, " ").replace(/\s+/g, " ");

	expect(html.match(/<svg/g)?.length).toBeGreaterThanOrEqual(2);
	expect(text).toMatch(statement);
	expect(text).toMatch(/Kaplan-Meier.*at risk.*Hazard ratio.*Disclosure statement.*Revealed to/i);
	expect(text).not.toMatch(/undefined|NaN|\[object/);
	for (const { term, ratio } of answer.analyses[1].coefficients)
		expect(member.read(`${id}.csv`)).toMatch(new RegExp(`hazardRatio.*${term}.*${ratio!.estimate}`));
}
