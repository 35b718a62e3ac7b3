import { afterAll, describe } from "vitest";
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
