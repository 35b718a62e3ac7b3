/** The replay audit (test/replay) of training with default settings. replayAudit.test.ts samples the other cases. */
import { beforeAll, expect, it } from "vitest";
import { checkJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { ALL_CASES } from "../replay/cases/allCases.ts";
import type { CaseReport } from "../replay/harness/audit.ts";
import { replayAudit } from "../replay/harness/command.ts";

const FEDERATED = "training/default settings";
const NAMES = [FEDERATED, "althing train/measured schema"];

let reports: CaseReport[];
const reportOf = (name: string) => reports.find((report) => report.name === name);

beforeAll(async () => {
	reports = await replayAudit("--sample", "--case", `^(${NAMES.join("|")})$`);
}, 600_000);

it.each(NAMES)("finds no leak in %s", (name) => {
	expect(reportOf(name)).toMatchObject({ neighbours: 1, findings: [] });
	expect(reportOf(name)?.largestRatio).toBeGreaterThan(0);
});

it("covers the automatic optimizer, in full and fast sessions", () => {
	const file = ALL_CASES.find(({ name }) => name === FEDERATED)?.file?.([]);
	expect(checkJobSpec(file).training.optimizer).toBe("automatic");
	expect(reportOf(FEDERATED)?.sessions.toSorted()).toEqual(["fast", "full"]);
});
