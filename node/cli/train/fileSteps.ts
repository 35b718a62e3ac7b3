/** Starts a training on a file in the node, and shows or asks what each of its steps has to say. */
import { shortList } from "../../../src/data/shortList.ts";
import type { StartedTraining, TrainingStep, TrainStartRequest } from "../../api/jobs/trainings.ts";
import { askingOnTerminal, isInteractive } from "../common/prompt.ts";
import { printable } from "../common/text.ts";
import { fileFormatsText } from "../data/formatsText.ts";
import { withEmbeddingProgress } from "../data/passProgress.ts";
import { completeGrounds } from "../data/statement/completion.ts";
import type { TrainOptions } from "./options.ts";
import type { Follower } from "./result/following.ts";

/** A long timeout for calls that read the whole file. */
export const READING = { timeoutMs: 86_400_000 };
const MAX_SHOWN_NAMES = 40;

/** Keeps `spent` an upper bound throughout: the node announces each charge before it makes it. */
export async function startedOnFile(
	follower: Follower,
	request: TrainStartRequest,
	options: TrainOptions,
): Promise<StartedTraining> {
	const { client, out, spent } = follower;
	let progress = await client.call("train.start", { ...request, stepwise: true }, READING);
	let dataset: string | undefined;
	while (progress.paused !== undefined) {
		const { run, step } = progress.paused;
		Object.assign(spent, progress.spent);
		const isYes = await answerTo(step, follower, options).catch(async (error: unknown) => {
			await client.call("train.continue", { run, answer: "cancel" }).catch(() => undefined);
			throw error;
		});

		if (step.kind === "reading") dataset = step.dataset;
		const next = client.call("train.continue", { run, answer: isYes ? "yes" : "no" }, READING);
		progress = await (dataset === undefined ? next : withEmbeddingProgress(client, out, dataset, next));
	}
	Object.assign(spent, progress.spent);
	return progress.started!;
}

export async function answerTo(
	step: TrainingStep,
	{ client, out, spent }: Follower,
	options: TrainOptions,
): Promise<boolean> {
	const listed = (names: readonly string[]) => printable(shortList(names, MAX_SHOWN_NAMES));
	switch (step.kind) {
		case "header":
			return (
				isInteractive(out) &&
				confirms(
					`Line ${step.line} could be a record: ${listed(step.names)}.\nColumn names are public. Are these the names of the columns?`,
				)
			);
		case "rows":
			for (const warning of step.warnings) out.note(`warning: ${printable(warning)}`);
			return !(step.isQuestion && isInteractive(out)) || confirms("Train on these rows anyway?");
		case "format":
			if (step.fileFormats.length > 0) out.note(fileFormatsText(step.fileFormats));
			if (step.names !== undefined) out.note(`Column names, which are public: ${listed(step.names)}.`);
			return true;
		case "grounds":
			await completeGrounds(client, out, step.dataset, options);
			return true;
		case "charge":
			if (step.part === "description")
				out.note(
					`Measuring ${step.columns} of the columns, for epsilon ${Number(spent.description.toPrecision(3))} ...`,
				);
			return true;
		case "reading":
			return true;
	}
}

async function confirms(question: string): Promise<boolean> {
	const answer = await askingOnTerminal((ask) => ask(`${question} [y/N] `), "cancel");
	return /^y(?:es)?$/i.test(answer.trim());
}
