/** What the steps of a joint training work with. */
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { Charter } from "../../../protocols/federation/index.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";
import type { Logger } from "../../logging/logger.ts";
import type { JointRuns } from "./runs.ts";
import type { RunTask } from "./tasks.ts";

export interface JointParts {
	readonly self: PeerId;
	readonly runs: JointRuns;
	readonly datasets: Datasets;
	readonly ledger: BudgetLedger;
	readonly jobs: Pick<
		AllJobs,
		"submit" | "check" | "planTraining" | "show" | "status" | "using" | "runtimeOf" | "reconsider"
	>;
	/** Those of the charter in force. */
	readonly rules: () => Charter["rules"] | undefined;
	readonly run: RunTask;
	readonly log: Logger;
}
