import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { JobReportFormat } from "../../src/jobs/results/reportFormats.ts";
import type { Table } from "../generated/generator/tables.ts";
import { type Sample, testGeneratedJobs } from "../generated/property.ts";
import { Daemons } from "../generated/runners/daemons.ts";

// Registering a table costs as much as a job.
const RECORDS: Table = { units: 150, label: "binary", hasPersons: false, cells: "gaps" };
const PERSONS: Table = { units: 60, label: "number", hasPersons: true, cells: "extreme" };
const STREAMED: Table = { units: 150, label: "classes", hasPersons: false, cells: "clean", isStreamed: true };

function testOnDaemons(sample: Sample & { members: number }, formats: readonly JobReportFormat[]): void {
	let daemons: Daemons;
	beforeAll(async () => {
		daemons = await Daemons.start(sample.members, formats);
	});
	afterAll(() => daemons?.end());

	testGeneratedJobs(sample, (job) => daemons.run(job));

	test("every node lives, and has charged what it released", async () => {
		expect(await daemons.auditBudgets()).toEqual([]);
	});
}

describe("generated jobs on daemons", () => {
	// The first two need daemons. Jobs of all others also complete in test/generated/jobs.test.ts.
	const only = ["evaluations", "setIntersection", "secureMpc", "training"];
	testOnDaemons({ only, jobs: 1, offset: 2e6, members: 3, tables: [RECORDS] }, ["html", "csv"]);
});

describe("sweep of generated jobs on daemons", { tags: "generated" }, () => {
	testOnDaemons({ jobs: 2, offset: 3e6, members: 3, tables: [RECORDS, PERSONS, STREAMED] }, [
		"html",
		"csv",
		"pdf",
		"docx",
	]);
});
