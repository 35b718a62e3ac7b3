/** Task and result types of the tuning worker. Both are plain data. */

import type { Noised } from "#src/privacy/kernel/opaque.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { LocalData } from "#src/techniques/training/local/localData.ts";
import type { Tuned, Tuning, TuningPlan } from "#src/techniques/training/tuning.ts";

export type TuningTask =
	| { readonly kind: "plan"; readonly spec: ResolvedJobSpec; readonly tuning: Tuning; readonly rows: number }
	| {
			/** `rehearse` runs one trial only to measure its duration. */
			readonly kind: "rehearse" | "run";
			readonly plan: TuningPlan;
			/** The records that the trials train on. */
			readonly records: LocalData;
	  };

export type TuningResult =
	| { readonly kind: "plan"; readonly plan: TuningPlan }
	| { readonly kind: "rehearse"; readonly tookMs: number }
	| { readonly kind: "run"; readonly tuned: Noised<Tuned> };
