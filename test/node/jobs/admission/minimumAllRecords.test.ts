/** The charter's minimum, for streamed tables and for a training on all records. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import { refusalOnceApproved, requireMinimumRecords } from "#node/jobs/admission/minimumRecords.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { charterOf } from "../oneNode.ts";
import { STUDY, schema, TRAINING } from "../runs/wardJobs.ts";

/** Each dataset has 60 records, or 60 persons with three rows each. */
const UNITS = 60;
const DATASETS = ["rows", "streamed", "streamed-persons"];
const EXACT_TRAINING = { ...TRAINING, privacy: { mechanism: "none" } };

let folder: string;
let store: Store;
let datasets: Datasets;

async function register(name: string, rowsPerUnit: number, description: object, more: object = {}) {
	const path = join(folder, `${name}.csv`);
	const rows = Array.from({ length: UNITS * rowsPerUnit }, (_, row) => {
		const unit = row % UNITS;
		return `${20 + unit},${row % 2 === 0 ? "yes" : "no"},${name}${unit}`;
	});
	await writeFile(path, ["age,died,id", ...rows].join("\n"));
	await datasets.add({ name, path, description: { ...schema, ...description }, accept: true, ...more });
}

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-minimum-"));
	store = await openStore({ directory: await mkdtemp(join(folder, "store-")), key: new Uint8Array(32) });
	const streaming = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 };
	datasets = await Datasets.open(
		store,
		async (name) => name,
		() => [],
		streaming,
	);
	await register("rows", 1, { ignore: ["id"] });
	await register("declared", 1, { ignore: ["id"] }, { capacity: 1000 });
	await register("streamed", 1, { ignore: ["id"] }, { stream: true });
	await register("streamed-persons", 3, { person: "id" }, { stream: true });
	await register("keyed", 3, { key: "id", person: "id" });
}, 60_000);
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(folder, { recursive: true });
});

function resolveJob(job: object, set: string, keys: object = {}) {
	const registered = datasets.require(set).description;
	const description =
		job === ON_ALL ? { ...registered, features: { heldBy: "trainer" }, ignore: undefined } : registered;
	return resolveSpecification(checkAnyJob({ ...job, data: { set, ...keys } }), description as never);
}
const findRefusal = (job: object, set: string, minimumRecords: number) =>
	refusalOnceApproved(resolveJob(job, set), datasets.forAdmission(set)!, minimumRecords);
const checkStart = (job: object, set: string, minimumRecords: number, keys: object = {}) =>
	requireMinimumRecords(
		{
			jobId: "job",
			spec: resolveJob(job, set, keys),
			charter: charterOf([], { dataRequirements: { minimumRecords } }),
			self: "",
			proposal: { submitter: "" },
		},
		datasets,
	);
const HASH = "0".repeat(64);
/** With the keys of a trainer that fits a statistical model. */
const ON_ALL = {
	...EXACT_TRAINING,
	model: { kind: "trainer", name: "glm", code: HASH, base: HASH, start: HASH, layout: [["sums", [3, 4]]] },
	training: { rounds: 3, optimizer: "append", records: "all" },
	robustness: { mode: "none" },
};

it.each(DATASETS)("counts %s and its cohort exactly in a study", async (set) => {
	expect(findRefusal(STUDY, set, UNITS)).toBeUndefined();
	expect(findRefusal(STUDY, set, UNITS + 1)).toBeDefined();
	await checkStart(STUDY, set, 10, { where: "age < 30" });
	await expect(checkStart(STUDY, set, 11, { where: "age < 30" })).rejects.toThrow("cohort");
});

it("counts the whole cohort of a set intersection, however the random split falls", async () => {
	const psi = { name: "common", technique: "psi", privacy: { mechanism: "none" } };
	await checkStart(psi, "keyed", UNITS - 1, { where: "age > 20" });
	await expect(checkStart(psi, "keyed", UNITS, { where: "age > 20" })).rejects.toThrow("cohort");
});

it("admits a training on all records if they reach the minimum together", () => {
	expect(findRefusal(ON_ALL, "declared", UNITS)).toBeUndefined();
	expect(findRefusal(ON_ALL, "declared", UNITS + 1)).toBeDefined();
});

it("starts a training on all records if they reach the minimum together", async () => {
	await checkStart(ON_ALL, "rows", UNITS);
	await expect(checkStart(ON_ALL, "rows", UNITS + 1)).rejects.toThrow("now has fewer");
});
