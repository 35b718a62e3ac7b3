/** Generated jobs on whole nodes. test/generated/README.md states the property. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Table } from "../generated/generator/tables.ts";
import { testGeneratedJobs } from "../generated/property.ts";
import { Daemons } from "../generated/runners/daemons.ts";
import { sampleSize } from "../sampleSize.ts";

// Registering a table costs as much as a job.
const RECORDS: Table = { units: 150, label: "binary", hasPersons: false, cells: "gaps" };
const PERSONS: Table = { units: 60, label: "number", hasPersons: true, cells: "extreme" };
const STREAMED: Table = { units: 150, label: "classes", hasPersons: false, cells: "clean", isStreamed: true };

let daemons: Daemons;

beforeAll(async () => {
	daemons = await Daemons.start(3, ["html", "csv", "pdf", "docx"]);
});

afterAll(() => daemons?.end());

const jobs = sampleSize(2, 1);
// The first two need whole nodes. Jobs of all others also complete in test/generated/jobs.test.ts.
const FEW = { only: ["evaluations", "setIntersection", "secureMpc", "training"] };

testGeneratedJobs(
	{ jobs, offset: 3e6, members: 3, tables: [RECORDS, PERSONS, STREAMED], ...(jobs === 1 && FEW) },
	(job) => daemons.run(job),
);

test("every node lives, and has charged what it released", async () => {
	expect(await daemons.auditBudgets()).toEqual([]);
});
