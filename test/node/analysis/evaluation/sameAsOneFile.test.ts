/** A federated validation of each family of models gives the figures of the pooled file. The sums are added without masks. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { FederatedValidations } from "#node/analysis/evaluation/federatedValidations.ts";
import type { CallContext } from "#node/api/call.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { parameterCount } from "#src/learning/model.ts";
import type { PortableModel } from "#src/techniques/evaluation/predictor.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { applyModelAt } from "#src/techniques/study/passes/question.ts";
import type { ModelPerformance } from "#src/techniques/study/performance/result.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { loadSites, resolveJob, runJob } from "#test/src/techniques/boostedSplines/jobs.ts";
import { runStudy, type Streamed } from "#test/src/techniques/study/wholeStudy.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { BEACON, treeJob } from "#test/src/techniques/trees/training/treeJobs.ts";
import { buildClinicSchema, simulateClinic } from "#testnet/simulate/clinicTable.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { Site } from "../../data/deliveries/site.ts";
import { addTiny, TEXT_MODEL } from "../../encoders/tinyEncoders.ts";

const MEMBERS = ["a", "b", "c"];
const ROWS_PER_MEMBER = 250;
const ADMIN = { caller: { role: "admin", tokenName: "ada" } } as CallContext;

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

/** Registers a table as `NAME`, and its thirds as `NAME-a` and so on. */
async function register(name: string, description: object, csv: string): Promise<void> {
	const [header, ...lines] = csv.trim().split("\n");
	for (const [at, set] of [...MEMBERS.map((member) => `${name}-${member}`), name].entries()) {
		const own = set === name ? lines : lines.slice(at * ROWS_PER_MEMBER, (at + 1) * ROWS_PER_MEMBER);
		const path = await site.write(`${set}.csv`, [header, ...own].join("\n"));
		await site.add(set, { path, description, budgetOf: at === 0 ? set : `${name}-a`, reason: "One table." });
	}
}

let jobs = 0;

async function validateTogether(
	trained: PortableModel,
	name: string,
	request: object,
): Promise<ModelPerformance> {
	let packed: Uint8Array = new Uint8Array();
	const metrics = {
		participants: 3,
		parameterCount: 3,
		canonicalHash: "00".repeat(32),
		resultHash: "00".repeat(32),
	};
	const record = { id: "m-r1", jobId: "ab".repeat(16), round: trained.spec.training.rounds, metrics };
	const model = { isCommon: true, portable: async () => trained };
	const service = new FederatedValidations({
		datasets: site.datasets,
		models: { find: async () => ({ record, spec: trained.spec, model }) },
		findFit: async () => undefined,
		shared: {
			async keepPacked(bytes: Uint8Array) {
				packed = bytes;
				return toHex(sha256(bytes));
			},
		},
		jobs: {
			submit: async ({ spec }: { spec: object }) => resolveSpecification(asProposed(checkAnyJob(spec))),
		},
	} as never);
	const spec = (await service.propose(
		{ job: "m-r1", dataset: name, ...request },
		ADMIN,
	)) as unknown as ResolvedStudyJob;

	const who = {
		participants: 3,
		corruption: 0,
		minimumSurvivors: 3,
		organizations: MEMBERS,
		largestSize: 512,
	};
	const plan = studies.jobPlan(spec, who, studies.plan(spec, who)) as SumPlan;
	const parts = MEMBERS.map((member): Streamed => {
		const [jobId, set] = [`job-${jobs++}`, site.datasets.source(`${name}-${member}`, spec.data.description)];
		const applied = applyModelAt(member, spec.predictions!, packed);
		return (round) => site.datasets.streams.study(jobId, set, { ...round, model: applied });
	});
	return (await runStudy(spec, plan, parts)).analyses[0] as ModelPerformance;
}

async function validatePooled(trained: PortableModel, name: string) {
	const file = { path: site.path(`${name}.csv`), settings: site.datasets.settings };
	const task = { file, model: { trained } };
	return (await site.datasets.streams.validate(task, new AbortController().signal)).performance;
}

type Measures = Readonly<Record<string, { readonly value: number } | undefined>>;

/** The federation's AUC comes from bins, and its calibration from a few steps of a fit. All else is from the same sums. */
function expectSame(federated: Measures, pooled: Measures): void {
	expect(Object.keys(pooled).length).toBeGreaterThan(0);
	for (const [name, measure] of Object.entries(pooled))
		expect
			.soft(federated[name]?.value, name)
			.toBeCloseTo(measure!.value, /auc|calibration/i.test(name) ? 2 : 5);
}

async function expectAsPooled(trained: PortableModel, name: string, classes?: number): Promise<void> {
	const [found, pooled] = [
		await validateTogether(trained, name, { exact: true }),
		await validatePooled(trained, name),
	];
	expect(found.records).toBe(MEMBERS.length * ROWS_PER_MEMBER);
	expectSame(found.measures, pooled.measures);
	expect([found.classes?.length, pooled.classes?.length]).toEqual([classes, classes]);
	for (const [at, one] of found.classes?.entries() ?? [])
		expectSame(one.measures, pooled.classes![at]!.measures);
}

describe("on a clinic's table", () => {
	const schema = buildClinicSchema("clinic");
	const features = ["age", "crp", "bmi", "sex"];
	// It gives three classes that the features predict.
	const stay = "case when cost < 2500 then 'short' when cost < 5000 then 'usual' else 'long' end";
	const classes = { label: "stay", derive: { stay: { expression: stay } }, features };
	beforeAll(() => register("later", schema, simulateClinic(MEMBERS.length * ROWS_PER_MEMBER, 9)));

	async function growTrees(kind: string, choices: object): Promise<PortableModel> {
		const data = { set: "clinic", description: schema, ...choices };
		const spec = treeJob(schema, { kind }, { data, training: { rounds: 12 } });
		const records = await site.datasets.parts("later-a", spec.data.description);
		const who = { participants: 3, corruption: 0, minimumSurvivors: 3 };
		return { family: "trees", spec, state: trainTrees(spec, [records, records, records], who, BEACON).state };
	}

	it.each([
		["boosted_trees", { features }, undefined],
		["boosted_trees", { label: "cost", features }, undefined],
		["boosted_trees", classes, 3],
		["explainable_boosting", { features }, undefined],
	])("%s with %j", async (kind, choices, count) =>
		expectAsPooled(await growTrees(kind, choices), "later", count),
	);

	it("boosted splines with three classes, also with noise", async () => {
		const spec = resolveJob(classes);
		const { state } = runJob(spec, await loadSites(spec, [100, 100, 100]));
		const trained = { family: "boosted_splines", spec, state } as const;
		await expectAsPooled(trained, "later", 3);

		const noised = await validateTogether(trained, "later", { epsilon: 8 });
		const { measures } = await validatePooled(trained, "later");
		const { value, interval } = noised.measures.auc!;
		expect(Math.abs(value - measures.auc!.value)).toBeLessThan(interval![1] - interval![0]);
		expect(noised.classes).toHaveLength(3);
	});
});

it("weighs persons and rows as the model's fit did, unless it is told otherwise", async () => {
	const description = datasetSchemaShape.parse({
		name: "visits",
		person: "id",
		label: { kind: "class", column: "ill", classes: ["no", "yes"] },
		features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } },
	});
	// Each ill person has one row, and each other one has four.
	const lines = Array.from({ length: MEMBERS.length * ROWS_PER_MEMBER }, (_, row) =>
		row % 5 === 0 ? `a${row},${row % 97},yes` : `b${Math.floor(row / 5)},${row % 89},no`,
	);
	await register("visits", description, ["id,age,ill", ...lines].join("\n"));
	const build = (privacy: object) => ({
		spec: digitsJob({ data: { set: "first", description }, model: { kind: "logistic_regression" }, privacy }),
		parameters: Float32Array.of(1, -1),
	});
	const exact = build({ mechanism: "none" });
	const noised = build({ epsilon: 2, delta: 1e-6, unit: "person", samplingRate: 0.5 });
	const findRate = async (found: Promise<{ measures: Measures }>) =>
		(await found).measures.meanObserved!.value;

	for (const [trained, rate, weights, otherRate] of [
		[exact, 0.2, "persons", 0.5],
		[noised, 0.5, "rows", 0.2],
	] as const) {
		expect(await findRate(validatePooled(trained, "visits"))).toBeCloseTo(rate, 6);
		expect(await findRate(validateTogether(trained, "visits", { exact: true }))).toBeCloseTo(rate, 6);
		expect(await findRate(validateTogether(trained, "visits", { exact: true, weights }))).toBeCloseTo(
			otherRate,
			6,
		);
	}
	await expect(validateTogether(exact, "visits", { epsilon: 2, weights: "rows" })).rejects.toThrow(
		/each person counts once/,
	);
});

it.each(["hashed", "embedded"])("a model of a %s text column with three classes", async (kind) => {
	const random = seededRandomForTests(kind.length);
	const classes = ["calm", "pain", "unclear"];
	const lines = Array.from({ length: MEMBERS.length * ROWS_PER_MEMBER }, (_, row) => {
		const words = Array.from({ length: 5 }, () =>
			random() < 0.4 ? classes[row % 3] : classes[Math.floor(3 * random())],
		);
		return [(100 * random()).toFixed(2), row % 25 === 0 ? "" : words.join(" "), classes[row % 3]].join();
	});
	const note =
		kind === "hashed" ? { kind: "text", width: 8 } : await addTiny(site.path("encoders"), TEXT_MODEL);
	const description = {
		name: "notes",
		label: { kind: "class", column: "state", classes },
		features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] }, note } },
	};
	await register(kind, description, ["age,note,state", ...lines].join("\n"));

	const spec = digitsJob({ data: { set: "notes", description: datasetSchemaShape.parse(description) } });
	const parameters = Float32Array.from({ length: parameterCount(modelOf(spec)) }, () => 2 * random() - 1);
	await expectAsPooled({ spec, parameters }, kind, 3);
});
