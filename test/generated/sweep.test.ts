import { afterAll, describe } from "vitest";
import type { Table } from "./generator/tables.ts";
import { EACH_ANALYSIS, VALIDATIONS } from "./generator/variants.ts";
import { testGeneratedJobs } from "./property.ts";
import { ONLY_PLANNED, runInProcess } from "./runners/inProcess.ts";
import { Sites } from "./runners/sites.ts";

const sites = new Sites();
afterAll(() => sites.remove());

describe("sweep of generated jobs", { tags: "slow" }, () => {
	testGeneratedJobs({ jobs: 15, offset: 1e6, onlyPlanned: ONLY_PLANNED }, (job) => runInProcess(job, sites));
});

describe("generated jobs on 12,000 records", { tags: "slow" }, () => {
	const tables = [{ units: 4000, label: "binary", hasPersons: false, cells: "gaps" }] as const;
	const sample = { only: ["studies", "queries", "trees"], jobs: 8, offset: 4e6, members: 3, tables };
	testGeneratedJobs(sample, (job) => runInProcess(job, sites));
});

describe("generated jobs of each kind of analysis", { tags: "slow" }, () => {
	const tables: Table[] = [{ units: 400, label: "binary", hasPersons: false, cells: "clean" }];
	const sample = { variants: EACH_ANALYSIS, jobs: 1, offset: 5e6, members: 3, tables };
	testGeneratedJobs(sample, (job) => runInProcess(job, sites));
});

describe("generated validations", { tags: "slow" }, () => {
	testGeneratedJobs({ variants: VALIDATIONS, jobs: 6, offset: 6e6, members: 3 }, (job) =>
		runInProcess(job, sites),
	);
});
