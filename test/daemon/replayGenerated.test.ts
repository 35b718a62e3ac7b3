/** A sample of the replay audit (test/replay) on generated jobs. `npm run replay -- --generated` runs any number. */
import { expect, it } from "vitest";
import type { JobReport } from "../replay/generated/sweep.ts";
import { replayAudit } from "../replay/harness/command.ts";

const TECHNIQUES = ["centralTraining", "centralTrees", "queries", "training"];

it("finds no leak in generated jobs", { timeout: 900_000 }, async () => {
	const reports = await replayAudit<JobReport>(
		...["--generated", "12", "--seed", "0"],
		...["--case", `^(${TECHNIQUES.join("|")})$`],
		...["--neighbour", "empty.*training|extreme.*held-out"],
	);

	expect(reports.map(({ technique }) => technique)).toEqual(TECHNIQUES);
	const failed = reports.filter(({ verdict }) => verdict === "FAILS");
	expect(failed.map((report) => JSON.stringify(report))).toEqual([]);
	// A change to a schema changes the jobs, so some may be skipped.
	expect(reports.filter(({ verdict }) => verdict === "holds").length).toBeGreaterThanOrEqual(2);
});
