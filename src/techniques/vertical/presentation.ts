/** Presents a job of vertical federated learning. */
import { warningsIn } from "../../jobs/results/answerWarnings.ts";
import { answerDetails } from "../../jobs/results/listing.ts";
import {
	inWords,
	type JobOutcome,
	modelSetting,
	type Presentation,
} from "../../jobs/results/presentation.ts";

export type ModelJob = { readonly model: { readonly kind: string } };

export function presentModel({ model }: ModelJob): Presentation {
	return { subject: inWords(model.kind), settings: [modelSetting(model.kind)] };
}

export function presentSplitModel(job: ModelJob, { answer }: JobOutcome): Presentation {
	return {
		...presentModel(job),
		result: answer && { warnings: warningsIn(answer), details: answerDetails(answer) },
	};
}
