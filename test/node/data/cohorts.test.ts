/** Cohorts of a registered file: in memory, streamed and by person. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import { requireMinimumRecords } from "#node/jobs/admission/minimumRecords.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { personCount } from "#src/data/persons/drawRows.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import { initialTreeState } from "#src/techniques/trees/rounds/schedule.ts";
import { TreeParticipant } from "#src/techniques/trees/rounds/treeParticipant.ts";
import { encodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { WHO } from "../../src/techniques/training/federation.ts";
import { PER_PERSON } from "../../src/techniques/training/visits.ts";
import { charterOf } from "../jobs/oneNode.ts";

const number = { kind: "number", bounds: [0, 5000] };
const features = { scale: "none", columns: { a: number, b: number } };
const label = { kind: "class", column: "y", classes: [0, 1] };
/** More than one chunk, with identical rows and three rows a person. */
const ROWS = Array.from({ length: 2400 }, (_, i) => [i % 800, (i % 800) % 7, i % 2, `p${i % 800}`]);

let folder: string;
let store: Store;
let datasets: Datasets;

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-cohorts-"));
	const path = join(folder, "table.csv");
	await writeFile(path, [["a", "b", "y", "id"], ...ROWS].join("\n"));
	store = await openStore({ directory: await mkdtemp(join(folder, "store-")), key: new Uint8Array(32) });
	const streaming = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 };
	datasets = await Datasets.open(
		store,
		async (name) => name,
		() => [],
		streaming,
	);
	await datasets.add({
		name: "rows",
		path,
		person: false,
		description: { name: "t", label, features, ignore: ["id"] },
	});
	const unlabeled = { name: "t", features, person: "id", ignore: ["y"] };
	await datasets.add({ name: "persons", path, description: unlabeled });
}, 60_000);
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(folder, { recursive: true });
});

const schemaOf = (name: string, keys: object) =>
	effectiveSchema(datasets.require(name).description, derivationKeys.parse(keys), "model");
/** Each row's first feature and lot. */
const rowsOf = ({ features, columns, rows, lots }: Dataset) =>
	Array.from({ length: rows }, (_, row) => [features[row * columns.length]!, lots?.[row]] as const);

it("cuts a cohort from the registered training and test sets", { tags: "slow" }, async () => {
	const whole = await datasets.parts("rows");
	const cohort = await datasets.parts(
		"rows",
		schemaOf("rows", { where: "b < 2", label: "b", features: ["a"] }),
	);
	for (const part of ["train", "heldOut"] as const) {
		expect(cohort[part].rows).toBeGreaterThan(50);
		expect(rowsOf(cohort[part])).toEqual(rowsOf(whole[part]).filter(([a]) => a % 7 < 2));
	}
});

it("groups a cohort by person, also without a registered label or any row", { tags: "slow" }, async () => {
	const keys = { derive: { odd: { expression: "b % 2 = 1" } }, label: "odd" };
	const { train, heldOut } = await datasets.parts(
		"persons",
		schemaOf("persons", { ...keys, where: "a < 100" }),
	);
	expect(train.rows + heldOut.rows).toBe(300);
	expect([...train.personStarts!]).toEqual(Array.from({ length: train.rows / 3 + 1 }, (_, i) => 3 * i));
	const nobody = schemaOf("persons", { ...keys, where: "a < 0" });
	expect((await datasets.parts("persons", nobody)).train.personStarts).toEqual(Uint32Array.of(0));
	expect((await datasets.records("persons", nobody)).personStarts).toEqual(Uint32Array.of(0));
});

it("streams the persons of a cohort as they are in memory", { tags: "slow" }, async () => {
	const resolved = (kind: string, training: object) => {
		const data = {
			set: "persons",
			where: "a < 300",
			derive: { odd: { expression: "b % 2 = 1" } },
			label: "odd",
		};
		const privacy = { ...PER_PERSON, samplingRate: 1 };
		const job = {
			name: "cohort",
			technique: "federated_learning",
			data,
			model: { kind },
			training,
			privacy,
		};
		return resolveSpecification(checkAnyJob(job), datasets.require("persons").description);
	};
	const trees = resolved("boosted_trees", { rounds: 4 }) as ResolvedTreeJob;
	const { description } = trees.data;
	const set = datasets.source("persons", description);
	const parts = await datasets.parts("persons", description, { float32Codes: true });
	const first = initialTreeState(tableOf(trees), new Uint8Array(32));
	const task = { set, round: 0 };
	expect(
		await datasets.streams.histograms("trees", {
			...task,
			spec: trees,
			state: encodeTreeState(first),
		}),
	).toEqual(new TreeParticipant(tableOf(trees), parts).sums(0, first));

	const spec = resolved("logistic_regression", { rounds: 1, expectedBatch: 800 }) as ResolvedJobSpec;
	const plan = planTraining(spec, WHO);
	const state = encodeGlobalState(initialState(spec, plan, "job", new Uint8Array(32)));
	const round = await datasets.streams.round("network", { ...task, spec, plan, state });
	expect(round.batches[0]!.personStarts).toEqual(parts.train.personStarts);
	expect(round.evaluation!.examples).toBe(personCount(parts.heldOut));
});

it("applies the charter's minimum to a cohort's persons, unless the job has noise", {
	tags: ["slow", "core"],
}, async () => {
	const data = { set: "persons", where: "a < 100", label: "b" };
	const { train } = await datasets.parts("persons", schemaOf("persons", { where: data.where, label: "b" }));
	const checked = (minimumRecords: number, privacy: object) => {
		const job = {
			name: "small",
			technique: "federated_learning",
			data,
			model: { kind: "boosted_trees" },
			training: { rounds: 4 },
			privacy,
		};
		const spec = resolveSpecification(checkAnyJob(job), datasets.require("persons").description);
		return requireMinimumRecords(
			{
				jobId: "job",
				spec,
				charter: charterOf([], { dataRequirements: { minimumRecords } }),
				self: "",
				proposal: { submitter: "" },
			},
			datasets,
		);
	};
	const persons = train.rows / 3;
	await checked(persons, { mechanism: "none" });
	await expect(checked(persons + 1, { mechanism: "none" })).rejects.toMatchObject({
		code: "policy.few_records",
	});
	await checked(persons + 1, { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 });
});

it("refuses to register an effective schema", async () => {
	const description = schemaOf("rows", { where: "a > 1" });
	await expect(
		datasets.add({ name: "cohort", path: join(folder, "table.csv"), description }),
	).rejects.toThrow(/unknown key "derivation"/);
});
