/** Nodes that compute under encryption: from a job's file to what people read. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { ComputingNodes, type Registered } from "./computingNodes.ts";

/** So many that the fifth which is held out tells the accuracy, whichever records a job holds out. */
const RECORDS = 240;
const value = (i: number) => Math.sin(i * 12.9898) ** 3;
let all: ComputingNodes;

/** Each organization has its rows in an order of its own. */
function columnOf(place: number, label: object): Registered {
	const description: DatasetSchema = datasetSchemaShape.parse({
		name: "patients",
		key: "patient",
		label,
		features: { scale: "symmetric", columns: { [`marker${place}`]: { kind: "number", bounds: [-1, 1] } } },
	});
	const order = Array.from({ length: RECORDS }, (_, i) => (place === 0 ? i : RECORDS - 1 - i));
	const score = (i: number) => value(2 * i) + value(2 * i + 1);
	const dataset = {
		features: Float32Array.from(order, (i) => value(2 * i + place)),
		labels: Float32Array.from(order, (i) => Number(place === 0 && score(i) > 0)),
		rows: RECORDS,
		columns: [`marker${place}`],
		labelNames: place === 0 ? ["well", "ill"] : [],
		keys: order.map((i) => (place === 0 ? `patient ${i}` : `PATIENT-${i}`)),
	};
	return { description, dataset };
}

/** Two records of an organization: 1, 10 or 100 days, and one. */
function staysOf(place: number): Registered {
	const description: DatasetSchema = datasetSchemaShape.parse({
		name: "stays",
		label: { kind: "none" },
		features: { scale: "none", columns: { days: { kind: "number", bounds: [0, 100] } } },
	});
	const features = Float32Array.of(10 ** place, 1);
	const dataset = { features, labels: new Float32Array(2), rows: 2, columns: ["days"], labelNames: [] };
	return { description, dataset };
}

beforeAll(async () => {
	all = await ComputingNodes.open("homomorphic_encryption", [
		{
			patients: columnOf(0, { kind: "class", column: "state", classes: ["well", "ill"] }),
			stays: staysOf(0),
		},
		{ patients: columnOf(1, { kind: "none" }), stays: staysOf(1) },
		{ stays: staysOf(2) },
	]);
});

afterAll(() => all.close());

it("tells both organizations the model, and the third one nothing", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	const [submitter, other] = all.keys.map(({ peer }) => peer);
	const answers = await all.answersTo(`
name: illness
technique: homomorphic_encryption
data: { set: patients, records: ${RECORDS}, from: [${submitter}, ${other}] }
keys: {}
model: { kind: logistic_regression }
training: { steps: 12, batch: 48, learningRate: 4 }
privacy: { mechanism: none }
`);
	expect(answers[0]).toMatchObject({
		heldOutRecords: 48,
		accuracy: expect.any(Number),
		weights: [{ column: "marker0" }, { column: "constant" }, { column: "marker1" }],
	});
	const { accuracy, weights } = answers[0] as { accuracy: number; weights: { weight: number }[] };
	// The order of the records is random: one in 400 gives less than 0.8, one in 100,000 less than this.
	expect(accuracy).toBeGreaterThan(0.7);
	for (const place of [0, 2]) expect(weights[place]?.weight).toBeGreaterThan(0.5);
	expect(answers.slice(1)).toEqual([answers[0], undefined]);
	expect(all.fatal).toEqual([]);
});

it("fails where it is not said who computes", async () => {
	await expect(
		all.failureOf(`
name: illness
technique: homomorphic_encryption
data: { set: patients, records: ${RECORDS} }
model: { kind: logistic_regression }
training: { steps: 1, batch: 48 }
privacy: { mechanism: none }
`),
	).rejects.toThrow(expect.objectContaining({ code: "job.invalid" }));
});

const SUM = `
name: days-in-hospital
technique: homomorphic_encryption
data: { set: stays, description: ${JSON.stringify(staysOf(0).description)} }
program: { name: mean, column: days, bounds: [0, 100], minimumRecords: 1 }
`;

it("adds up under a key that none has, with noise that is charged, and tells whom the job names", {
	tags: ["slow", "extended"],
}, async () => {
	const [, second] = all.keys.map(({ peer }) => peer);
	const answers = await all.answersTo(
		`${SUM}privacy: { mechanism: distributed_gaussian, epsilon: 8, delta: 1.0e-6 }\nresults: { to: [${second}] }\n`,
	);
	expect(answers).toEqual([undefined, expect.anything(), undefined]);
	const { value, standardError } = (answers[1] as { records: { value: number; standardError: number } })
		.records;
	expect(standardError).toBeGreaterThan(0.5);
	expect(Math.abs(value - 6)).toBeLessThan(7 * standardError);
	for (const { budgets } of all.nodes)
		expect(budgets.ledger.history().filter(({ state }) => state === "released")).toHaveLength(2);
	expect(all.fatal).toEqual([]);
});
