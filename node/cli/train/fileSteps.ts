/** Starts a training in the node, and shows the messages and questions of its steps. */
import { hasCode } from "#crypto/error.ts";
import { shortList } from "#src/data/shortList.ts";
import type { TrainingProgress, TrainingStep, TrainStartRequest } from "../../api/jobs/trainings.ts";
import { askingOnTerminal, confirmOnTerminal, isInteractive } from "../common/prompt.ts";
import { printable, table } from "../common/text.ts";
import { fileFormatsText } from "../data/formatsText.ts";
import { READING, withEmbeddingProgress } from "../data/passProgress.ts";
import { completeGrounds } from "../data/statement/completion.ts";
import type { TrainOptions } from "./options.ts";
import type { Follower } from "./result/following.ts";
import { warnIfUnapproved } from "./unapproved.ts";

const LOST_ANSWERS = ["rpc.timeout", "rpc.connection_lost"];
const MAX_SHOWN_NAMES = 40;
const MEASURED =
	"All members will see the following information about your file. The column names come from its header. Everything else was either measured with noise or declared by you. Measured ranges are noisy estimates, not the minimum and maximum of your data, so they can include values that never occur.";
const READ_EXACTLY =
	"All members will see the following information about your file. It was read WITHOUT NOISE, but rare values are left out and the ranges are rounded. During training, the members will also see exact sums over all members' records.";
const MOSTLY = '"Mostly" means about 80% of the values or more. The others may lie far outside that range.';

/** Keeps `spent` an upper bound throughout: the node announces each charge before it makes it. */
export async function runSteps(
	follower: Follower,
	request: TrainStartRequest,
	options: TrainOptions,
): Promise<TrainingProgress> {
	const { client, out, spent } = follower;
	if (request.data !== undefined) await warnIfUnapproved(follower, { ...request, data: request.data });
	let progress = await client
		.call("train.start", { ...request, stepwise: true }, READING)
		.catch((error: unknown) => {
			// A dataset's job is submitted without a pause, so it may be running although the answer was lost.
			if (request.data !== undefined && LOST_ANSWERS.some((code) => hasCode(error, code)))
				spent.training = request.epsilon ?? 0;
			throw error;
		});
	let dataset: string | undefined;
	while (progress.paused !== undefined) {
		const { run, step } = progress.paused;
		const before = { ...spent };
		Object.assign(spent, progress.spent);
		const isYes = await answerTo(step, follower, options).catch(async (error: unknown) => {
			await client.call("train.continue", { run, answer: "cancel" }).catch(() => undefined);
			// The announced charge was not made.
			if (step.kind === "charge") spent[step.part] = before[step.part];
			throw error;
		});

		if (step.kind === "reading") dataset = step.dataset;
		const next = client.call("train.continue", { run, answer: isYes ? "yes" : "no" }, READING);
		progress = await (dataset === undefined ? next : withEmbeddingProgress(client, out, dataset, next));
	}
	Object.assign(spent, progress.spent);
	return progress;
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
					`Line ${step.line} could be a record instead of a header: ${listed(step.names)}.\nColumn names are public. Are these the names of the columns?`,
				)
			);
		case "rows":
			printWarnings(out, step.warnings, options.exact === true);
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
				await announceMeasurement(step.columns!, spent.description, out, options);
			return true;
		case "proposal": {
			const rows = step.columns.map(({ name, text }) => [name, text]);
			const source = step.isExact ? READ_EXACTLY : MEASURED;
			out.alwaysNote(`${source} ${MOSTLY}\n\n${table(["COLUMN", "KIND"], rows, "")}\n`);
			printWarnings(out, step.warnings, step.isExact === true);
			if (!options.yes) await confirmOnTerminal(out, "Propose it?");
			return true;
		}
		case "reading":
			return true;
	}
}

/** Those of an exact training are also printed with --json, because the result would report a missing approval too late. */
function printWarnings(out: Follower["out"], warnings: readonly string[], isExact: boolean): void {
	const warn = isExact ? out.alwaysNote : out.note;
	for (const warning of warnings) warn(`warning: ${printable(warning)}`);
}

/** A proposer is asked first, because it pays before it has seen the proposal. */
async function announceMeasurement(
	columns: number,
	epsilon: number,
	out: Follower["out"],
	options: TrainOptions,
) {
	const cost = `epsilon ${Number(epsilon.toPrecision(3))}`;
	if (options.federation && !options.yes)
		await confirmOnTerminal(
			out,
			`Spend ${cost} of the total ${options.epsilon} to measure your file's columns? Nothing is sent until you have seen the result. If you then decline, that epsilon stays spent, and a later proposal reuses the measurement.`,
		);
	out.note(`Measuring ${columns} of the columns, at a cost of ${cost} ...`);
}

async function confirms(question: string): Promise<boolean> {
	const answer = await askingOnTerminal((ask) => ask(`${question} [y/N] `), "cancel");
	return /^y(?:es)?$/i.test(answer.trim());
}
