import { afterAll, describe } from "vitest";
import { testGeneratedJobs } from "./property.ts";
import { ONLY_PLANNED, runInProcess } from "./runners/inProcess.ts";
import { Sites } from "./runners/sites.ts";

const sites = new Sites();
afterAll(() => sites.remove());

describe("generated jobs", { tags: "slow" }, () => {
	testGeneratedJobs({ jobs: 3, offset: 0, onlyPlanned: ONLY_PLANNED }, (job) => runInProcess(job, sites));
});
