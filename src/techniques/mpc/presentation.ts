/** Presents an MPC job: its program, whose records it reads, who learns the result, and the result itself. */
import { type ContributionChoice, contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { labeledValues, listedAnswer } from "../../jobs/results/listing.ts";
import {
	inWords,
	type JobOutcome,
	organizationsText,
	type Presentation,
} from "../../jobs/results/presentation.ts";

interface ProgramJob {
	readonly program: { readonly name: string; readonly column?: unknown };
	readonly data: { readonly from?: readonly string[] | undefined };
	readonly privacy?: ContributionChoice;
	readonly results: { readonly to?: readonly string[] | undefined };
}

export function presentProgram(
	{ program, data, privacy = {}, results }: ProgramJob,
	outcome: JobOutcome,
): Presentation {
	const { name, ...keys } = program;
	const caption = typeof keys.column === "string" ? `The ${name} of ${keys.column}.` : undefined;
	return {
		subject: inWords(name),
		settings: [
			{ label: "program", value: inWords(name) },
			...labeledValues(keys),
			...labeledValues(contributionBoundsOf(privacy) ?? {}),
			{ label: "records of", value: organizationsText(data.from, outcome) },
			{ label: "results to", value: organizationsText(results.to, outcome) },
		],
		result: outcome.answer && { caption, ...listedAnswer(withFlatBounds(outcome.answer)) },
	};
}

/** Lifts the bounds out of `person`, whose name their labels would otherwise repeat. */
function withFlatBounds({ person, ...answer }: { readonly person?: object }): object {
	return { ...answer, ...person };
}
