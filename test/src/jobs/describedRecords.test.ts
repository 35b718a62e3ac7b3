/** Jobs that select a cohort and derive columns: resolution, signing, admission and disclosure. */
import { expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import {
	checkSignedJob,
	parseAnyJob,
	resolveSpecification,
	specificationHash,
} from "#src/catalog/specification.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { schemaMismatch } from "#src/jobs/keys/describedRecords.ts";
import { ADMISSIONS, COHORT } from "../data/derivation/admissions.ts";

const DATA = `
name: cohort
data:
  set: admissions
  where: age > 50 and ward in ('cardiology', 'icu')
  derive:
    bmi: { expression: weight_kg / (height_m * height_m), bounds: [10, 70] }
    ill: { expression: severity > 0 }
  label: ill
  features: [age, sex, bmi]
`;
const NOISE = "privacy: { mechanism: distributed_gaussian, epsilon: 2, delta: 1e-6 }";
const MEAN = "program: { name: mean, column: bmi, bounds: [10, 70] }";
const JOBS = {
	network: `technique: federated_learning
model: { kind: logistic_regression }
training: { algorithm: fedavg, rounds: 2 }
privacy: { mechanism: none }`,
	trees: `technique: federated_learning\nmodel: { kind: boosted_trees }\ntraining: { rounds: 4 }\n${NOISE}`,
	"single organization": `technique: differential_privacy\nmodel: { kind: boosted_trees }\ntraining: { rounds: 4 }\n${NOISE}`,
	query: "technique: query\nquery: { kind: count, privacy: { epsilon: 1, delta: 1e-6 } }",
	mpc: `technique: secure_mpc\nprotocol: secret_sharing\n${MEAN}\nprivacy: { mechanism: none }`,
	homomorphic: `technique: homomorphic_encryption\n${MEAN}\n${NOISE}`,
};

const resolved = (job: string, data = DATA) =>
	resolveSpecification(parseAnyJob(data + job, "job.yaml"), ADMISSIONS);
const received = (spec: object) =>
	resolveSpecification(checkSignedJob(decodeCanonical(encodeCanonical(spec as never))));

it.each(Object.entries(JOBS))("resolves a %s job as every other node does", (_, job) => {
	const spec = resolved(job);
	expect(spec.data.description).toEqual(effectiveSchema(ADMISSIONS, COHORT, "model"));
	expect(specificationHash(received(spec))).toEqual(specificationHash(spec));
	const isExact = job.includes("mechanism: none");
	expect(disclosureOf(spec).items.some(({ id }) => id === "chosen_cohort")).toBe(isExact);
});

it("keeps the order of derived columns through signing", () => {
	const data =
		"name: order\ndata: { set: admissions, derive: { zz: { expression: age > 5 }, a: { expression: not zz } } }\n";
	const { features } = received(resolved(JOBS.query, data)).data.description!;
	expect(columnsOf(features).slice(-2)).toMatchObject([{ name: "zz" }, { name: "a" }]);
});

it("refuses a signed job whose schema does not follow from its keys", () => {
	const spec = resolved(JOBS.query);
	const { set, description } = spec.data;
	for (const data of [
		{ ...spec.data, where: "age > 51" },
		{ set, description },
	])
		expect(() => received({ ...spec, data })).toThrow(/data\.description: it does not follow/);
});

it("compares the registered schema, and names the columns that differ", () => {
	const spec = resolved(JOBS.query);
	const own = { trainingRows: 80, heldOutRows: 20, submitted: false, description: ADMISSIONS };
	expect(schemaMismatch(spec, own)).toBeUndefined();
	const columns = columnsOf(ADMISSIONS.features).filter(({ name }) => name !== "admitted");
	const description = { ...ADMISSIONS, key: "id", features: { scale: "symmetric", columns } } as const;
	expect(schemaMismatch(spec, { ...own, description })?.reason).toContain(
		"(it differs in column admitted, key)",
	);
});

it("refuses a label where each organization has its own columns", () => {
	const job = `name: joined
technique: secure_mpc
protocol: secret_sharing
data: { set: admissions, records: 20, label: age }
program: { name: correlation, columns: [{ column: a, bounds: [0, 1] }, { column: b, bounds: [0, 1] }] }
privacy: { mechanism: none }`;
	expect(() => parseAnyJob(job, "job.yaml")).toThrow(
		/data\.label and data\.features cannot be combined with data\.records/,
	);
});
