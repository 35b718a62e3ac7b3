import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { LAWS } from "#src/audit/declarations/laws.ts";
import type { AssessmentRequest, Scope } from "#src/compliance/assessment.ts";
import { excludable, prepareAttestation } from "#src/compliance/attestations.ts";
import { CONTROLS } from "#src/compliance/catalogs/catalog.ts";
import { CHECKS, type CheckId } from "#src/compliance/checks/allChecks.ts";
import { isDateOrHighAge, namesIdentifier, namesPlaceOrDay } from "#src/compliance/checks/identifiers.ts";
import { Evidence } from "#src/compliance/evidence/evidence.ts";
import { memberNamed } from "#src/compliance/evidence/names.ts";
import { assess } from "./assessEntries.ts";
import {
	changed,
	type Draft,
	day,
	daysLater,
	draft,
	HASH,
	job,
	KEPT,
	STARTED,
	without,
	written,
} from "./keptLog.ts";
import { automatic, FAILING, PASSING, UNKNOWN } from "./outcomes.ts";

function controlsOf(drafts: readonly Draft[], request: Partial<AssessmentRequest> = {}) {
	const { laws } = assess(written(drafts), {
		laws: LAWS,
		scope: {},
		integrity: { verified: true },
		...request,
	});
	return laws.flatMap(({ controls }) => controls);
}

function statesOf(drafts: readonly Draft[], request?: Partial<AssessmentRequest>) {
	return [...new Set(controlsOf(drafts, request).map(({ state }) => state))];
}

function notPassed(drafts: readonly Draft[]) {
	return controlsOf(drafts).flatMap(({ id, state }) => (state === "checks_passed" ? [] : `${id} ${state}`));
}

function resultOf(check: CheckId, drafts: readonly Draft[], scope: Scope = {}) {
	return controlsOf(drafts, { scope })
		.flatMap(({ checks }) => checks)
		.find(({ id }) => id === check)!;
}

describe("checks", () => {
	it.each(FAILING)("%s fails, and cites why", (check, drafts) => {
		const { outcome, entries } = resultOf(check, drafts);
		expect(outcome).toBe("failed");
		expect(entries).not.toEqual([]);
	});

	it.each(UNKNOWN)("%s does not pass on what the log lacks", (check, drafts) => {
		expect(resultOf(check, drafts).outcome).toBe("no_evidence");
	});

	it.each(PASSING)("%s passes", (check, drafts) => {
		expect(resultOf(check, drafts).outcome).toBe("passed");
	});

	it("are each named by a control, and each tested with a log that does not pass", () => {
		const all = new Set(Object.keys(CHECKS));
		expect(new Set(CONTROLS.flatMap(({ checks }) => checks))).toEqual(all);
		expect(new Set([...FAILING, ...UNKNOWN].map(([check]) => check))).toEqual(all);
	});

	it("pass again when a state is mended, and still cite what was wrong", () => {
		const mended = [...changed("observed.storage", { openToOthers: ["."] }), STARTED[2]!];
		const { outcome, finding, entries } = resultOf("storage.permissions", mended);
		expect([outcome, ...entries.flat()]).toEqual(["passed", 2, 2, KEPT.length, KEPT.length]);
		expect(finding).toContain("This was not yet so on");
	});

	it("hold requests and reports to their own law", () => {
		const others = notPassed(
			changed("report.made", { laws: ["gdpr"] }, changed("request.received", { law: "gdpr" })),
		);
		expect(others).toEqual(
			expect.arrayContaining(["HIPAA-P11 too_little_evidence", "HIPAA-S07 too_little_evidence"]),
		);
		expect(others.join()).not.toContain("GDPR");
	});

	it("cite few ranges that hold all of many entries", () => {
		const drafts = [...KEPT, ...Array.from({ length: 30 }, (_, i) => job(`k${i}`)).flat()];
		const { entries } = resultOf("jobs.private", drafts);
		expect(entries).toHaveLength(8);
		for (const { index } of written(drafts).filter(({ type }) => type === "job.proposed"))
			expect(entries.some(([first, last]) => first <= index && index <= last)).toBe(true);
	});

	it("tell identifiers from words that contain them", () => {
		const identifiers = ["patientID", "E-Mail", "home_address2", "SSN", "Name", "account no"];
		expect([...identifiers, "hip", "drug name", "lipid", "account balance"].filter(namesIdentifier)).toEqual(
			identifiers,
		);
		expect(["zip3", "zip5", "ethnicity", "admit_date"].filter(namesPlaceOrDay)).toEqual([
			"zip5",
			"admit_date",
		]);
		const ages = [90, 91].map((most) => isDateOrHighAge({ kind: "number", name: "Age", bounds: [0, most] }));
		expect(ages).toEqual([false, true]);
	});
});

describe("controls", () => {
	it("all have too little evidence on a fresh node, whatever is attested", () => {
		const attested = KEPT.filter(({ type }) => type === "attestation.filed");
		for (const drafts of [
			[],
			STARTED,
			changed("observed.storage", { openToOthers: ["."] }, STARTED),
			[...STARTED, ...attested],
		])
			expect(statesOf(drafts)).toEqual(["too_little_evidence"]);
	});

	it("can all pass, and then every check cites entries", () => {
		expect(notPassed(KEPT)).toEqual([]);
		const controls = controlsOf(KEPT);
		expect(new Set(controls.map(({ id }) => id)).size).toBe(68);
		expect(controls.flatMap(({ checks }) => checks).filter(({ entries }) => entries.length === 0)).toEqual(
			[],
		);
	});

	it("never pass without a person's word for these very statements", () => {
		expect(statesOf(without("attestation.filed"))).toEqual(["attestation_missing"]);
		expect(statesOf(changed("attestation.filed", { statement: "Other words." }))).toEqual([
			"attestation_missing",
		]);
	});

	it("all fail with their log, excluded ones too", () => {
		const excluded = [...KEPT, draft("compliance.applicability", { subject: "ccpa", excludedBecause: "EU" })];
		expect(statesOf(excluded, { integrity: { verified: false, problem: "edited" } })).toEqual([
			"check_failed",
		]);
		const alarm = draft("log.alarm", { peer: "peerA", own: true, reason: "rollback", known: "", shown: "" });
		expect(statesOf([...excluded, { ...alarm, time: day(2) }], { scope: { to: day(1) } })).toEqual([
			"check_failed",
		]);
	});

	it("are not applicable by declaration, until that is taken back", () => {
		const excluded = [
			...KEPT,
			draft("compliance.applicability", { subject: excludable("gdpr-20"), excludedBecause: "EEA" }),
		];
		expect(notPassed(excluded)).toEqual(["GDPR-20 not_applicable"]);
		expect(notPassed([...excluded, draft("compliance.applicability", { subject: "GDPR-20" })])).toEqual([]);
		expect(notPassed(changed("compliance.applicability", { subject: "ccpa" }, excluded))).toHaveLength(20);
		expect(() => excludable("GDPR-01")).toThrow(/applies wherever/);
		expect(() => excludable("GDPR-99")).toThrow(/neither a law/);
	});

	it("are never given the verdict that only a court can give", () => {
		const root = join(import.meta.dirname, "../../..");
		const files = globSync(["{src,node}/**/*.{ts,json}", "docs/**/*.md", "README.md"], { cwd: root });
		expect(files).toContain("src/compliance/catalogs/gdpr.json");
		expect(files.filter((file) => /compliant/i.test(readFileSync(join(root, file), "utf8")))).toEqual([]);
	});
});

describe("an attestation", () => {
	const given = { attestation: "HIPAA-S02-a", role: "security officer", documentSha256: HASH };
	const prepared = (changes = {}, now = day(0)) =>
		prepareAttestation({ ...given, ...changes }, Date.parse(now));

	it("flips its own control and no other when it expires or is withdrawn", () => {
		const short = [...KEPT, draft("attestation.filed", prepared({ expiresAt: day(1) }))];
		expect(notPassed(daysLater(0.99, short))).toEqual([]);
		expect(notPassed(daysLater(1, short))).toEqual(["HIPAA-S02 attestation_missing"]);
		const withdrawn = [...KEPT, draft("attestation.withdrawn", given)];
		expect(notPassed(withdrawn)).toEqual(["HIPAA-S02 attestation_missing"]);
		expect(notPassed([...withdrawn, draft("attestation.filed", prepared())])).toEqual([]);
	});

	it("takes its role, and no longer than its catalog allows", () => {
		expect(prepared({}, "2026-11-30").expiresAt).toBe("2027-02-28T00:00:00.000Z");
		expect(() => prepared({ role: "counsel" })).toThrow(/"security officer"/);
		for (const expiresAt of [day(0), day(93)]) expect(() => prepared({ expiresAt })).toThrow(/3 months/);
		expect(() => prepared({ attestation: "HIPAA-S02" })).toThrow(/no attestation/);
	});
});

describe("a scope", () => {
	const exact = automatic(
		changed("job.proposed", { privacy: undefined, federationId: "f2" }, job("j2", "labs", day(1))),
	);

	it.each<[Scope, string]>([
		[{}, "failed"],
		[{ job: "j1" }, "passed"],
		[{ job: "j2" }, "failed"],
		[{ account: "clinic" }, "passed"],
		[{ account: "labs" }, "failed"],
		[{ federation: "f1" }, "passed"],
		[{ federation: "f2" }, "failed"],
		[{ to: day(1) }, "passed"],
		[{ from: day(1) }, "failed"],
		[{ job: "j1", from: day(1) }, "no_evidence"],
	])("%j takes in its own jobs", (scope, outcome) => {
		expect(resultOf("jobs.private", [...KEPT, ...exact], scope).outcome).toBe(outcome);
	});

	it("of a past period is judged as of its end", () => {
		expect(statesOf(daysLater(500), { scope: { to: day(1) } })).toEqual(["checks_passed"]);
	});
});

it("finds a member by its peer id, whatever the others call themselves", () => {
	const members = [
		{ peer: "peerA", organization: "Ward" },
		{ peer: "peerB", organization: "Ward" },
		{ peer: "peerC", organization: "peerB" },
	];
	const log = new Evidence();
	for (const entry of written(changed("charter.changed", { members }))) log.add(entry);
	expect(memberNamed(log, "peerB")).toBe("peerB");
	expect(() => memberNamed(log, "Ward")).toThrow("is ambiguous");
});
