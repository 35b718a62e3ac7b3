/** A correction can be made in how a file is read, and leave its cells as they are. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { describeChange } from "#node/jobs/admission/changedRecords.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { jobOf } from "#test/src/techniques/study/trial/trying.ts";
import { Site } from "../../data/deliveries/site.ts";
import { numbers, VISITS, visits } from "../../data/deliveries/visits.ts";
import { shareReaders } from "../../data/sharedReaders.ts";

shareReaders();

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

/** One patient has the value 999. */
const TEXT = `${visits(numbers(0, 200))}p200,999,5,no\n`;

function describeUpTo(high: number) {
	const columns = { ...VISITS.features.columns, x: { kind: "number", bounds: [0, high], missing: 300 } };
	return { ...VISITS, features: { ...VISITS.features, columns } };
}

/** Returns the findings for a study that is repeated after the dataset was registered again. */
async function repeatAfter(text: string, more: object = {}, job?: object) {
	await site.add("t", { path: await site.write("0.csv", TEXT), description: describeUpTo(1000) });
	const before = site.datasets.require("t");
	const spec = job
		? resolveSpecification(asProposed(checkAnyJob(job)), before.description)
		: jobOf(before.description, { analyses: [{ kind: "table_one", columns: ["x"] }] });
	const createJob = (jobId: string, ownResponse?: object) =>
		({
			jobId,
			spec,
			agreement: { isOpen: true, ownResponse },
			self: "us",
			proposal: { submitter: "them" },
		}) as never;
	const note = { rows: 201, content: await site.datasets.digestContent(before) };
	const notes = { of: (jobId: string) => (jobId === "earlier" ? note : {}), async add() {} };

	await site.datasets.remove({ name: "t" });
	await site.add("t", { path: await site.write("1.csv", text), description: describeUpTo(1000), ...more });
	const known = { datasets: site.datasets, store: site.store, notes };
	return describeChange(
		createJob("later"),
		[createJob("earlier", { accept: true })],
		site.datasets.require("t"),
		known,
	);
}

it("holds a study after the cell was edited", async () => {
	expect(await repeatAfter(TEXT.replace(",999,", ",99,"))).toHaveLength(1);
});

it("holds no study after the rows were reordered", async () => {
	const [header, ...rows] = TEXT.trim().split("\n");
	expect(await repeatAfter([header, ...rows.toReversed(), ""].join("\n"))).toEqual([]);
});

it.each([
	["a mapping's missing-value code", { mapping: { x: { missingValues: ["999"] } } }],
	["a narrower bound", { description: describeUpTo(700) }],
])("holds a study after %s has changed one patient", async (_, more) => {
	expect(await repeatAfter(TEXT, more)).toHaveLength(1);
});

const TRAINING = { technique: "federated_learning", model: { kind: "logistic_regression" } };
const STUDY = { technique: "study", analyses: [{ kind: "table_one", columns: ["x"] }] };

it.each([
	[TRAINING, "x > 500", 1],
	[TRAINING, undefined, 0],
	[STUDY, "x > 500", 0],
])("after a large delivery, %j with the cohort %s has %i findings", async (keys, where, count) => {
	const job = { ...keys, name: "again", data: { set: "t", where }, privacy: { mechanism: "none" } };
	const grown = `${visits(numbers(0, 300))}p300,999,5,no\n`;
	expect(await repeatAfter(grown, {}, job)).toHaveLength(count);
});
