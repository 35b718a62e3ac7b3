/** Presents the completed federated validations of a model. */
import type { CardEvaluation, CardReporting } from "../../../src/learning/formats/modelCard.ts";
import type { ModelCost } from "../../../src/learning/formats/modelCost.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { Audience } from "./evaluations.ts";

export type FindValidations = (model: { readonly id: string; readonly job: string }) => Promise<JobDetail[]>;

export function presentValidations(
	_jobs: readonly JobDetail[],
	_cost: ModelCost,
	_audience: Audience,
): Pick<CardReporting, "omitted"> & { evaluations: CardEvaluation[] } {
	return { evaluations: [] };
}
