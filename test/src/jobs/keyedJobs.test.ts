/** Persons, cohorts and derived columns in jobs that compare keys, as far as schemas and public sizes decide. */

import { describe, expect, it } from "vitest";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import type { JobPolicy } from "#node/jobs/admission/judgement.ts";
import { refusalByMemory } from "#node/jobs/admission/resourceLimits.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { ownSchema, unfitFor } from "#src/catalog/ownSchema.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { derivationOf, disclosureOf } from "#src/catalog/techniques.ts";
import { MAX_DERIVATION_LENGTH } from "#src/data/features/derivationKeys.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { listedRecords } from "#src/jobs/keyedPersons.ts";
import { charter, keys } from "../../node/jobs/judging.ts";
import { planJob } from "../catalog/jobPlan.ts";

const [us, them, third] = keys.map(({ peer }) => peer) as [string, string, string];
const NOISE = { mechanism: "site_gaussian", epsilon: 1, delta: 1e-6, unit: "person" };

const psi = (data: object = {}, privacy: object = { mechanism: "none" }) =>
	checkAnyJob({
		name: "common",
		technique: "psi",
		data: { set: "visits", from: [us, them], ...data },
		results: { kind: "count" },
		privacy,
	});

const trees = (data: object = {}) =>
	checkAnyJob({
		name: "trees",
		technique: "vertical_learning",
		data: { set: "visits", records: 50, classes: ["no", "yes"], ...data },
		model: { kind: "boosted_trees" },
		privacy: NOISE,
	});

const split = (data: object = {}) =>
	checkAnyJob({
		name: "split",
		technique: "vertical_learning",
		data: { set: "visits", records: 100, classes: ["no", "yes"], ...data },
		model: { kind: "split_logistic_regression" },
		training: { epochs: 1 },
		privacy: { mechanism: "none" },
	});

function own(ids: object = { key: "patient", person: "patient" }) {
	const number = { kind: "number", bounds: [0, 100] };
	const features = { scale: "symmetric", columns: { age: number, stay: number } };
	const description = registeredSchemaShape.parse({ name: "visits", features, ...ids });
	return { description, trainingRows: 80, heldOutRows: 20, publicRows: 5000, peer: us, submitted: false };
}

describe("persons", () => {
	const byVisit = own({ key: "visit", person: "patient" });

	it("must be the key, except in an exact intersection", () => {
		for (const job of [psi({}, NOISE), trees()]) {
			expect(unfitFor(job, own())).toBeUndefined();
			for (const other of [byVisit, own({ key: ["patient", "visit"], person: "patient" })])
				expect(unfitFor(job, other)?.code).toBe("policy.unit");
		}
		expect(unfitFor(psi(), byVisit)).toBeUndefined();
	});

	it("determine the padding and the limits, unless the key is another column", () => {
		expect([own(), byVisit].map(listedRecords)).toEqual([100, 5000]);
		expect(unfitFor(psi({ maximumRecords: 100 }), own())).toBeUndefined();
		expect(unfitFor(psi({ maximumRecords: 99 }), own())?.code).toBe("psi.too_many_records");
		expect(unfitFor(psi({ maximumRecords: 4999 }), byVisit)?.code).toBe("psi.too_many_records");
	});

	it("have a row drawn without noise only if the job and its statement say so", () => {
		const drawing = split({ oneRowPerPerson: true });
		expect(unfitFor(split(), own())?.reason).toContain("data.oneRowPerPerson");
		expect(unfitFor(split(), own({ key: "patient" }))).toBeUndefined();
		expect(unfitFor(drawing, own())).toBeUndefined();
		expect(unfitFor(drawing, byVisit)?.reason).toContain("must be its person column");
		const namesDraw = [split(), drawing].map((job) =>
			disclosureOf(job).items.some(({ what }) => what.includes("drawn at random")),
		);
		expect(namesDraw).toEqual([false, true]);
	});

	it("are protected at one organization only", () => {
		expect(() => psi({}, { ...NOISE, sitesPerPerson: 2 })).toThrow(/sitesPerPerson.*does not apply/);
		const under = (privacyFloor: object) => () => requireCharter(trees(), charter({ privacyFloor }));
		expect(under({ privacyUnit: "person" })).not.toThrow();
		expect(under({ minimumSitesPerPerson: 2 })).toThrow("minimumSitesPerPerson");
		const { items } = stateDisclosure(trees(), { nameOf: String });
		expect(items.find(({ id }) => id === "own_contribution")?.protectionText).toMatch(
			/per person at one organization.*drawn at random/,
		);
	});
});

describe("cohorts and columns", () => {
	it("apply everywhere or at one organization, and the label at the submitter", () => {
		const derive = { long: { expression: "stay > 7" } };
		const job = trees({ derive, label: "long", at: { [us]: { where: "age>50" } } });
		expect(ownSchema(job, own())).toMatchObject({
			label: { kind: "none" },
			derivation: { where: "age > 50" },
		});
		const submitter = { ...own(), peer: them, submitted: true };
		expect(ownSchema(job, submitter).label).toMatchObject({ column: "long" });
		expect(ownSchema(job, submitter).derivation?.where).toBeUndefined();
		expect(unfitFor(job, submitter)).toBeUndefined();
		expect(unfitFor(trees({ derive }), submitter)?.code).toBe("vertical.other_classes");
	});

	it("are type-checked by each participant with records", () => {
		const job = psi({ where: "weight > 50" });
		expect(unfitFor(job, own())).toMatchObject({ code: "expression.invalid", reason: /weight/ });
		expect(ownSchema(job, { ...own(), peer: third }).derivation).toBeUndefined();
	});

	it.each([
		[{ where: "age >" }, /data\.where/],
		[{ at: { [us]: { derive: { a: { expression: "(1" } } } } }, /derive\.a/],
		[{ where: "age > 1", at: { [us]: { where: "age > 2" } } }, /already applies/],
		[{ at: { [third]: { where: "age > 1" } } }, /contributes no records/],
		[{ at: { harbor: { where: "age > 1" } } }, /peer IDs/],
		[{ label: "age" }, /unknown key "label"/],
	])("are refused at submission: %#", (data, message) => {
		expect(() => psi(data)).toThrow(message);
	});

	it("share one limit on length at each organization", () => {
		const expression = "1".padEnd(MAX_DERIVATION_LENGTH / 8);
		const derive = Array.from({ length: 7 }, (_, i) => ({ name: `c${i}`, expression }));
		const withWhere = (more: number) => () =>
			psi({ derive, at: { [us]: { where: "true".padEnd(expression.length + more) } } });
		expect(withWhere(0)).not.toThrow();
		expect(withWhere(1)).toThrow("the limit is");
	});

	it("need joined records in an MPC job", () => {
		const columns = ["age", "days"].map((column) => ({ column, bounds: [0, 100] }));
		const mpc = (data: object) =>
			checkAnyJob({
				name: "joined",
				technique: "secure_mpc",
				protocol: "secret_sharing",
				data: {
					set: "visits",
					at: { [us]: { derive: { days: { expression: "stay * 7", bounds: [0, 700] } } } },
					...data,
				},
				program: { name: "correlation", columns },
				privacy: { mechanism: "none" },
			});
		expect(ownSchema(mpc({ records: 50 }), own()).derivation?.columns).toMatchObject([{ name: "days" }]);
		expect(unfitFor(mpc({ records: 50 }), own({ key: "visit", person: "patient" }))?.code).toBe(
			"policy.unit",
		);
		expect(unfitFor(mpc({ records: 50 }), own())?.reason).toContain("data.oneRowPerPerson");
		expect(unfitFor(mpc({ records: 50, oneRowPerPerson: true }), own())).toBeUndefined();
		expect(() => mpc({})).toThrow("data.at");
		expect(() => mpc({ at: undefined, oneRowPerPerson: true })).toThrow("data.oneRowPerPerson");
		expect(() => mpc({ records: 50, label: "age" })).toThrow("data.label");
	});

	it("are summed only if they are numbers or conditions", () => {
		const results = { kind: "sum", value: { of: us, column: "x", largest: 1 } };
		const codes = ["age > 1", "case when age > 1 then 'old' else 'young' end"].map((expression) => {
			const job = checkAnyJob({ ...psi({ derive: { x: { expression } } }), results });
			return unfitFor(job, own())?.code;
		});
		expect(codes).toEqual([undefined, "psi.no_column"]);
	});

	it("must name members", () => {
		const job = trees({ at: { [us]: { where: "age > 1" } } });
		expect(() => requireCharter(job, charter({}, keys.slice(1)))).toThrow("not a member");
	});

	it("are stated in canonical form, and disclosed unless noise covers them", () => {
		const data = { at: { [us]: { where: "age>50" } } };
		expect(derivationOf(psi(data), () => "Harbor")).toEqual([
			{ label: "cohort at Harbor", value: "rows where age > 50" },
		]);
		const jobs = [psi(data), trees(data), psi(data, NOISE), psi(), trees()];
		const testsKeys = jobs.map((job) => disclosureOf(job).items.some(({ id }) => id === "cohort_membership"));
		expect(testsKeys).toEqual([true, true, false, false, false]);
	});
});

describe("the memory estimate", () => {
	const who = { participants: 3, corruption: 0, minimumSurvivors: 3 };
	const million = { trainingRows: 2 ** 20, heldOutRows: 0 };
	const streamed = { ...million, stream: { bytes: 2 ** 20, refusal: () => undefined } };

	function neededMiB(job: ReturnType<typeof psi>, dataset: ReturnType<typeof own>): number {
		const spec = job as never;
		const input = { spec, dataset: () => ({ ...dataset, exactSizes: dataset }), self: us, submitter: them };
		const plan = planJob(spec, who);
		// The refusal does not state the estimate, so this finds the least limit that admits the job.
		const admits = (maximumMemoryMiB: number) =>
			refusalByMemory({ ...input, policy: { maximumMemoryMiB } as JobPolicy }, plan, who) === undefined;
		let [low, high] = [0, 2 ** 24];
		while (high - low > 1) {
			const middle = (low + high) / 2;
			if (admits(middle)) high = middle;
			else low = middle;
		}
		return high;
	}

	it("counts the columns that are derived at this organization", () => {
		const derive = Array.from({ length: 20 }, (_, i) => ({ name: `c${i}`, expression: "age > 1" }));
		const at = (peer: string) => neededMiB(split({ at: { [peer]: { derive } } }), { ...own(), ...million });
		expect(at(us) - at(third)).toBeGreaterThanOrEqual(20 * 8);
	});

	it("counts the persons and keys that PSI holds, even of a streamed dataset", () => {
		const rows = { ...own({ key: "patient" }), ...streamed };
		expect(neededMiB(psi(), rows)).toBe(1);
		expect(neededMiB(psi(), { ...own(), ...streamed })).toBe(151);
		expect(neededMiB(checkAnyJob({ ...psi(), protocol: "multi_party", results: {} }), rows)).toBeGreaterThan(
			150,
		);
	});
});
