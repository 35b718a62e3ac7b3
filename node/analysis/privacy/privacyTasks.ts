/** Task and result types of the privacy worker. Both are plain data. */

import type { TrainingAudit } from "#src/analysis/privacyAudit/trainingAudit.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import type { Allocation, AllocationRequest } from "#src/privacy/planning/allocation.ts";
import type { BudgetState, Forecast } from "#src/privacy/planning/forecast.ts";
import type { GroupState } from "#src/privacy/planning/groupForecast.ts";
import type {
	Optimization,
	OptimizationRequest,
	TrainingSetting,
} from "#src/privacy/planning/optimizeNoise.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { LocalData } from "#src/techniques/training/local/localData.ts";

export type PrivacyTask =
	| { readonly kind: "plan"; readonly request: Omit<AllocationRequest, "loss"> }
	| {
			readonly kind: "cost";
			readonly state: BudgetState;
			readonly event: PrivacyEvent;
			readonly rounds: number;
	  }
	| {
			readonly kind: "forecast";
			/** One state for each partition that composes in parallel. */
			readonly states: readonly BudgetState[];
			readonly nowMs: number;
			readonly windowMs: number;
	  }
	| { readonly kind: "groupForecast"; readonly group: GroupState; readonly windowMs: number }
	| {
			readonly kind: "optimize";
			readonly request: OptimizationRequest;
			readonly frontier: readonly number[];
	  }
	| {
			readonly kind: "audit";
			readonly spec: ResolvedJobSpec;
			readonly who: Participation;
			readonly records: LocalData;
			readonly attacker: "sums" | "model";
			readonly canaries: number;
			readonly rounds: number;
			readonly significance: number;
	  };

export interface PrivacyResults {
	readonly plan: Allocation;
	readonly cost: { before: number; after: number; cost: number; largestRounds: number };
	readonly forecast: Forecast;
	readonly groupForecast: ReadonlyMap<string, number>;
	readonly optimize: Optimization & {
		readonly frontier: readonly (TrainingSetting & { readonly epsilon: number })[];
	};
	readonly audit: TrainingAudit;
}

export type PrivacyResult = {
	[Kind in keyof PrivacyResults]: { readonly kind: Kind; readonly value: PrivacyResults[Kind] };
}[keyof PrivacyResults];
