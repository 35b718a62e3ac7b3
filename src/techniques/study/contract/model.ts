/** How a kind's result is used as a model. ../models has the predictions, the export and the evaluation. */
import type { FittedBaseline } from "./fits.ts";
import type { StudySetting } from "./table.ts";

/** What a fit predicts from its linear predictor. */
export type FitOutcome =
	/** The outcome's mean, through the inverse of a link. */
	| { readonly link: "identity" | "logit" | "log" | "inverse" }
	/** Risks at horizons if there is a baseline, and otherwise the relative hazard. */
	| {
			readonly link: "hazard";
			readonly baseline: FittedBaseline | undefined;
			/** The end of follow-up that the analysis set, if any. */
			readonly horizon: number | undefined;
			/** The sentence that says how to get a baseline. */
			readonly remedy: string;
	  };

export interface FitDescription {
	readonly outcome: FitOutcome;
	/** Sentences for the model card on how to read the predictions. */
	readonly notes: readonly string[];
}

/** Only a kind whose result is a `Fit` can have this. Nothing here is certified. */
export interface KindModel<Spec, Result> {
	/** Returns why this fit cannot predict and what to fit instead, in whole sentences. Undefined if it can. */
	findObstacle?(result: Result): string | undefined;
	describe(result: Result, spec: Spec, setting: StudySetting): FitDescription;
}
