/** `althing train`: starts the node's steps (node/training/pipeline.ts), follows them to the model, and reports on it. */

import { AlthingError, hasCode } from "#crypto/error.ts";
import { quotePath } from "#src/shell.ts";
import type { TrainingProgress } from "../../api/jobs/trainings.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Undeclared } from "../../training/read/smallTable.ts";
import { nothingSpent, withCost } from "../../training/spending.ts";
import { formatCommand } from "../common/commandLine.ts";
import { isInteractive } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import { shortId } from "../common/text.ts";
import { planText } from "../jobs/planText.ts";
import { runSteps } from "./fileSteps.ts";
import type { TrainOptions } from "./options.ts";
import { followProposal } from "./proposal.ts";
import { buildRequest } from "./request.ts";
import { type Follower, followJob } from "./result/following.ts";
import { reportModel, type Trained } from "./result/trainedModel.ts";

/**
 * @param file undefined with `--data`
 * @throws AlthingError `train.*`, `data.*`, `usage.*` and the node's refusals. Each reports the budget spent so far.
 */
export async function train(
	{ out }: Pick<Session, "out">,
	client: RpcClient,
	file: string | undefined,
	options: TrainOptions,
): Promise<Trained> {
	const follower = { client, out, spent: nothingSpent() };
	try {
		const progress = await startDeclaring(follower, file, options);
		// A file that trains alone may have a temporary node, which ends with this command.
		const isDetachable = file === undefined || options.federation === true;
		const started = await followInterruptibly(follower, progress, options, isDetachable);
		return await reportModel(follower, started, options);
	} catch (error) {
		throw withCost(error, follower.spent, options.epsilon);
	}
}

/** Starts the training. If columns need declarations, it asks for them on a terminal, and otherwise says how to give them. */
async function startDeclaring(
	follower: Follower,
	file: string | undefined,
	asked: TrainOptions,
): Promise<TrainingProgress> {
	for (let options = asked; ;)
		try {
			return await runSteps(follower, await buildRequest(file, options, follower.out), options);
		} catch (error) {
			if (!hasCode(error, "train.too_few_records") || !("open" in error.facts)) throw error;
			const { askDeclarations, createDeclarationError, withTemplate } = await import("./declaring.ts");
			const undeclared = error.facts as Undeclared;
			if (follower.spent.description > 0 || !isInteractive(follower.out))
				throw options.federation
					? createDeclarationError(undeclared)
					: await withTemplate(undeclared, options.output);

			const { bounds, categories, ignore } = await askDeclarations(undeclared);
			options = {
				...options,
				bounds: [...(options.bounds ?? []), ...bounds],
				categories: [...(options.categories ?? []), ...categories],
				ignore: [...(options.ignore ?? []), ...ignore],
			};
		}
}

/** Resolves when the job has completed. @param isDetachable whether Ctrl-C leaves the node working, and says so */
export async function followInterruptibly(
	follower: Follower,
	progress: TrainingProgress,
	options: TrainOptions,
	isDetachable: boolean,
) {
	const interrupted = new AbortController();
	const { signal } = interrupted;
	const interrupt = () => interrupted.abort();
	if (isDetachable) process.once("SIGINT", interrupt);
	try {
		const started = progress.started ?? (await followProposal(follower, progress.proposed!, signal));
		const { job, dataset, plan, epsilonBefore } = started;
		follower.out.note(planText(plan));
		if (isDetachable && progress.started !== undefined)
			follower.out.note(
				`Submitted job ${shortId(job)}. \`${formatCommand(["job", "show", shortId(job)])}\` shows what it reveals.`,
			);
		const isCovered = progress.started === undefined && job !== progress.proposed!.measurement;
		await followJob(follower, job, { dataset, epsilon: epsilonBefore }, { signal, isCovered });
		return started;
	} catch (error) {
		throw signal.aborted ? describeInterruption(progress, options) : error;
	} finally {
		process.removeListener("SIGINT", interrupt);
	}
}

function describeInterruption(
	{ started, proposed }: TrainingProgress,
	{ format, output, force }: TrainOptions,
): AlthingError {
	if (proposed !== undefined)
		return new AlthingError(
			"train.interrupted",
			`The training continues on the node after this command exits. To follow the training again, repeat the command, which spends no additional budget. To stop the training, run \`althing job abort ${proposed.name}\`.`,
			{ job: proposed.measurement },
		);

	const id = shortId(started!.job);
	const flags = `--format ${format} --output ${quotePath(output)}${force ? " --force" : ""}`;
	return new AlthingError(
		"train.interrupted",
		[
			`Job ${id} continues without this command, and repeating the command would spend privacy budget on a second job. To follow the job and export its model, run:`,
			"",
			`  althing job watch ${id} && althing model export ${id} ${flags}`,
			"",
			`To stop it, run \`althing job abort ${id}\`.`,
		].join("\n"),
		{ job: started!.job },
	);
}
