/** Changes of a dataset after which a study should run without a person. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { describeChange } from "#node/jobs/admission/changedRecords.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { Site } from "../../data/deliveries/site.ts";
import { numbers, VISITS, visits } from "../../data/deliveries/visits.ts";
import { shareReaders } from "../../data/sharedReaders.ts";

shareReaders();

const STUDY = { technique: "study", analyses: [{ kind: "table_one", columns: ["x"], where: "x > 100" }] };
const { x, y } = VISITS.features.columns;

let site: Site;
let accepted: Map<string, { job: never; note: object }>;
beforeEach(async () => {
	site = new Site();
	accepted = new Map();
	await site.start();
	await site.add("t", { path: await site.write("0.csv", visits(numbers(0, 200))), description: VISITS });
});
afterEach(() => site.end());

/** Returns the job's findings, and then accepts it. */
async function submit(keys: object) {
	const dataset = site.datasets.require("t");
	const file = checkAnyJob({ name: "j", data: { set: "t" }, privacy: { mechanism: "none" }, ...keys });
	const spec = resolveSpecification(asProposed(file), dataset.description);
	const job = { jobId: `job${accepted.size}`, spec, self: "us", proposal: { submitter: "them" } };
	const notes = { of: (jobId: string) => accepted.get(jobId)?.note ?? {}, async add() {} };
	const findings = await describeChange(
		{ ...job, agreement: { isOpen: true } } as never,
		[...accepted.values()].map((one) => one.job),
		dataset,
		{ datasets: site.datasets, store: site.store, notes },
	);
	const rows = dataset.trainingRows + dataset.heldOutRows;
	accepted.set(job.jobId, {
		job: { ...job, agreement: { isOpen: false, ownResponse: { accept: true } } } as never,
		note: { rows, content: await site.datasets.digestContent(dataset) },
	});
	return findings;
}

it("runs a monthly study, although a training once read other columns of a cohort", async () => {
	const data = { set: "t", where: "y > 100", features: ["y"] };
	await submit({ technique: "federated_learning", model: { kind: "logistic_regression" }, data });
	const held = [];
	for (const month of [1, 2, 3]) {
		await site.extend("t", { path: await site.write(`${month}.csv`, visits(numbers(200 * month, 200))) });
		held.push((await submit(STUDY)).length);
	}
	expect(held).toEqual([0, 0, 0]);
});

it.each([
	["the same schema", { x, y }],
	["a column's description", { x: { ...x, description: "Dose" }, y }],
])("runs a study on the same file, registered again with %s", async (_, columns) => {
	await submit(STUDY);
	await site.datasets.remove({ name: "t" });
	const description = { ...VISITS, features: { ...VISITS.features, columns } };
	await site.add("t", { path: site.path("0.csv"), description });
	expect(await submit(STUDY)).toEqual([]);
});
