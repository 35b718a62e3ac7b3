/** The charter's minimum number of records, on registered tables whose public sizes differ from their exact ones. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addCharterWarnings } from "#node/data/charterWarnings.ts";
import { Datasets } from "#node/data/datasets.ts";
import { requireCurrentFit } from "#node/jobs/admission/currentFit.ts";
import {
	cohortMinimumNotices,
	refusalByMinimum,
	refusalOnceApproved,
	requireMinimumRecords,
} from "#node/jobs/admission/minimumRecords.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { charterOf } from "../oneNode.ts";
import { QUERY, STUDY, schema, TRAINING } from "../runs/wardJobs.ts";

/** Each dataset has 12 records, or 12 persons with three rows each. */
const UNITS = 12;
const DATASETS = ["rows", "declared", "persons"];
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
	await register("persons", 3, { person: "id" });
}, 60_000);
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(folder, { recursive: true });
});

const resolveJob = (job: object, set: string, keys: object = {}) =>
	resolveSpecification(checkAnyJob({ ...job, data: { set, ...keys } }), datasets.require(set).description);
const findRefusal = (job: object, set: string, minimumRecords: number) =>
	refusalOnceApproved(resolveJob(job, set), datasets.forAdmission(set)!, minimumRecords);

describe.each(DATASETS)("the dataset %s", (set) => {
	it("joins an exact study only if all its records together reach the minimum", () => {
		expect(findRefusal(STUDY, set, UNITS)).toBeUndefined();
		expect(findRefusal(STUDY, set, UNITS + 1)).toMatchObject({ code: "policy.few_records" });
	});

	it("joins a training without noise only if its training set reaches the minimum", () => {
		const { trainingRows, persons } = datasets.require(set);
		const units = persons?.training ?? trainingRows;
		expect(findRefusal(EXACT_TRAINING, set, units)).toBeUndefined();
		expect(findRefusal(EXACT_TRAINING, set, units + 1)?.reason).toContain("fewer in the training set");
	});

	it("gets a warning for its operator exactly when a job without noise would be refused", async () => {
		const detail = await datasets.show({ name: set });
		const listWarnings = async (minimumRecords: number, role = "admin") => {
			const view = { members: [], rules: { dataRequirements: { minimumRecords } } };
			const federation = { show: async () => view as never };
			const { warnings = [] } = await addCharterWarnings(detail, federation, { caller: { role } } as never);
			return warnings.filter((warning) => warning.startsWith("The charter requires"));
		};
		for (let minimum = 0; minimum <= UNITS + 1; minimum++) {
			const [warning = ""] = await listWarnings(minimum);
			expect(warning !== "").toBe(findRefusal(EXACT_TRAINING, set, minimum) !== undefined);
			expect(warning.includes(`this dataset has ${UNITS}.`) && !warning.includes("training set")).toBe(
				findRefusal(STUDY, set, minimum) !== undefined,
			);
		}
		expect(await listWarnings(UNITS + 1, "data_scientist")).toEqual([]);
	});

	it("shows a proposal only its public size, and a private job nothing else after approval", () => {
		const dataset = datasets.forAdmission(set)!;
		const { trainingRows, heldOutRows } = dataset;
		expect(trainingRows % 10).toBe(0);
		for (const job of [TRAINING, QUERY, EXACT_TRAINING, STUDY]) {
			const size = job === STUDY ? trainingRows + heldOutRows : trainingRows;
			expect(refusalByMinimum(resolveJob(job, set), dataset, size)).toBeUndefined();
			expect(refusalByMinimum(resolveJob(job, set), dataset, size + 1)).toMatchObject({
				code: "policy.few_records",
			});
		}
		for (const job of [TRAINING, QUERY]) expect(findRefusal(job, set, UNITS + 1)).toBeUndefined();
	});

	it("counts the whole cohort of a study, including its test set", async () => {
		const checkCohort = (minimumRecords: number) =>
			requireMinimumRecords(
				{
					jobId: "job",
					spec: resolveJob(STUDY, set, { where: "age < 30" }),
					charter: charterOf([], { dataRequirements: { minimumRecords } }),
					self: "",
					proposal: { submitter: "" },
				},
				datasets,
			);
		await checkCohort(10);
		await expect(checkCohort(11)).rejects.toMatchObject({ code: "policy.few_records" });
	});
});

it("names the exact comparison only in the statement of a job without noise", () => {
	const describeSize = (job: object) =>
		stateDisclosure(resolveJob(job, "rows"), { submitter: "", nameOf: String }).items.find(
			({ protection }) => protection === "public_size",
		)!.protectionText;
	expect(describeSize(STUDY)).toContain("whether the exact count is below the charter's minimum");
	expect(describeSize(EXACT_TRAINING)).toContain("whether the exact count is below the charter's minimum");
	expect(describeSize(TRAINING)).not.toContain("exact count");
});

it("counts all records for boosted splines, whose model is fitted to all of them", () => {
	const splines = { ...EXACT_TRAINING, model: { kind: "boosted_splines" }, training: undefined };
	expect(findRefusal(splines, "rows", UNITS)).toBeUndefined();
	expect(findRefusal(splines, "rows", UNITS + 1)).toMatchObject({ code: "policy.few_records" });
});

it.each([0, 800])("uses the stated count of an app whose public size is %d", (trainingRows) => {
	const model = { kind: "trainer", trainer: "app", loop: "flower", parameters: 4 };
	const spec = { ...resolveJob(EXACT_TRAINING, "rows"), model } as never;
	const exactSizes = { trainingRows: 0, heldOutRows: 0 };
	const app = { ...datasets.forAdmission("rows")!, trainingRows, exactSizes, countAppRecords: () => 500 };
	expect(refusalByMinimum(spec, app, 501)).toBeUndefined();
	expect(refusalOnceApproved(spec, app, 500)).toBeUndefined();
	expect(refusalOnceApproved(spec, app, 501)).toMatchObject({ code: "policy.few_records" });
});

it("checks the dataset again in each round of a job without noise", () => {
	const checkRound = (job: object, minimumRecords: number) => () =>
		requireCurrentFit(
			{
				spec: resolveSpecification(asProposed(resolveJob(job, "rows"))),
				submitter: "",
				plan: {},
				minimumRecords,
			},
			datasets.require("rows"),
			"",
		);
	expect(checkRound(STUDY, UNITS)).not.toThrow();
	expect(checkRound(STUDY, UNITS + 1)).toThrow("now has fewer");
	expect(checkRound(TRAINING, UNITS + 1)).not.toThrow();
});

it("tells the approver of a job without noise what happens if the cohort is too small", () => {
	const listNotices = (job: object, keys: object, minimumRecords = 10) =>
		cohortMinimumNotices(
			resolveJob(job, "rows", keys),
			charterOf([], { dataRequirements: { minimumRecords } }),
			{
				peer: "",
				submitted: false,
			},
		).join();
	const cohort = { where: "age < 30" };
	expect(listNotices(STUDY, cohort)).toMatch(/at least 10 of your records.*ends for all participants/);
	expect(listNotices(EXACT_TRAINING, cohort)).toMatch(/of your training set.*fails at your organization/);
	expect([listNotices(STUDY, {}), listNotices(TRAINING, cohort), listNotices(STUDY, cohort, 0)]).toEqual([
		"",
		"",
		"",
	]);
});

it.each([
	[
		9,
		[
			"The charter requires 10 records from each participant, but the number of records that was stated for this dataset is 9.",
		],
	],
	[10, undefined],
	[undefined, undefined],
])("compares an app's stated count of %s with the minimum", async (statedRecords, expected) => {
	const view = { members: [], rules: { dataRequirements: { minimumRecords: 10 } } };
	const detail = { rows: 0, heldOutRows: 0, statedRecords } as never;
	const context = { caller: { role: "admin" } } as never;
	const { warnings } = await addCharterWarnings(detail, { show: async () => view as never }, context);
	expect(warnings).toEqual(expected);
});
