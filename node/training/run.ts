/** State shared by the steps of `althing train`, and the node's check of a job before any charge. */

import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { decimal } from "../../src/privacy/budget/account.ts";
import type { DatasetDetail } from "../api/data/datasets.ts";
import type { RpcClient } from "../rpc/client.ts";
import type { ParamsOf } from "../rpc/methods/index.ts";
import { cardText } from "./cardText.ts";
import type { Allowance } from "./ledgerFit.ts";
import { publicSize, type Shares, type Size, trainingJob } from "./trainingJob.ts";
import type { Output } from "../cli/common/output.ts";
import { askingOnTerminal, isInteractive } from "../cli/common/prompt.ts";
import { printable } from "../cli/common/text.ts";
import type { TrainOptions } from "../cli/train/options.ts";

export interface Run {
	readonly client: RpcClient;
	readonly out: Output;
	/** The absolute path of the data file. */
	readonly path: string;
	readonly options: TrainOptions;
	/** An upper bound on the epsilon charged so far, by step. */
	readonly spent: { description: number; size: number; training: number };
	/** Warnings for the operator. They may contain exact counts. */
	readonly warnings: string[];
}

/**
 * A registered dataset to train on. The node has checked the job, at the dataset's public size, and the
 * queries that precede it.
 */
export interface Prepared {
	readonly dataset: string;
	/** The schema to train with: the registered one, or the effective one of the cohort flags. */
	readonly schema: DatasetSchema;
	/** The node's public count of training records, or of persons if the schema names them. */
	readonly publicTrainingRows: number;
	readonly shares: Shares;
	readonly allowance: Allowance;
	/** Whether the dataset is streamed, or will be once it is registered. */
	readonly stream: boolean;
}

/** A long timeout for calls that read the whole file. */
export const READING = { timeoutMs: 86_400_000 };

/** Whether fewer categories or streaming might overcome a refusal. */
export function isBySize(error: unknown): boolean {
	return error instanceof AlthingError && BY_SIZE.test(error.code);
}

const BY_SIZE =
	/^(?:policy\.(?:memory|model_size)|job\.(?:message_)?too_large|rpc\.too_large|data\.(?:cannot_stream|streaming_memory))$/;

/**
 * Makes a call that charges the budget. The epsilon counts as spent unless the node refuses the call, because
 * any other error, such as a lost connection, may come after the charge.
 */
export async function charging<Answer>(
	{ spent }: Pick<Run, "spent">,
	step: keyof Run["spent"],
	epsilon: number,
	call: () => Promise<Answer>,
): Promise<Answer> {
	const before = spent[step];
	spent[step] = decimal(before + epsilon);
	return call().catch((error: unknown) => {
		if (error instanceof AlthingError && REFUSALS[step].test(error.code)) spent[step] = before;
		throw error;
	});
}

/**
 * Adds the privacy budget spent so far to an error's message. For a job that ended early, it states the fact
 * `ledgerRise` instead of the whole job's epsilon. The fact `epsilonSpent` stays an upper bound for the command.
 */
export function withCost(
	error: unknown,
	spent: Run["spent"] = { description: 0, size: 0, training: 0 },
): AlthingError {
	const { code, message, facts } =
		error instanceof AlthingError
			? error
			: { code: "cli.failed", message: error instanceof Error ? error.message : String(error), facts: {} };
	const epsilonSpent = spent.description + spent.size + spent.training;
	const figure = (epsilon: number): number => Number(epsilon.toPrecision(3));
	const { ledgerRise } = facts as { ledgerRise?: number };
	const training = ledgerRise === undefined ? spent.training : 0;
	const parts = Object.entries({
		"the schema": spent.description,
		"counting records": spent.size,
		training,
	}).flatMap(([step, epsilon]) => (epsilon === 0 ? [] : `${figure(epsilon)} on ${step}`));
	const bound = `epsilon ${figure(spent.description + spent.size + training)} at most: ${parts.join(", ")}.`;
	const earlier = parts.length === 0 ? "" : ` Before it, this run spent ${bound}`;
	const whole = epsilonSpent === 0 ? "No privacy budget was spent." : `This run spent ${bound}`;
	const cost =
		ledgerRise === undefined
			? whole
			: `The dataset's ledger rose by epsilon ${figure(ledgerRise)} during the training.${earlier}`;
	return new AlthingError(code, `${message}\n${cost}`, { ...facts, epsilonSpent }, { cause: error });
}

/** Error codes that occur before a step's charge. A query is charged before it reads the file. */
const REFUSALS = {
	description: /^(?:data|budget)\./,
	size: /^(?:query|budget|policy)\./,
	training: /^(?:job|data|budget|policy)\./,
};

/**
 * @throws AlthingError with the code that the job, or a release before it, would be refused with; `data.needs_stream`
 *   if persons do not fit in memory
 */
export async function check(
	{ client }: Run,
	{ schema }: Pick<Prepared, "schema">,
	request: ParamsOf<"train.check">,
): Promise<void> {
	await client.call("train.check", request, READING).catch((error: unknown) => {
		// This refusal depends on the number of rows, which one person can change. A retry with fewer categories or
		// other settings would publish it with the model.
		if (hasCode(error, "policy.memory") && schema.person !== undefined && !request.stream)
			throw new AlthingError(
				"data.needs_stream",
				`${(error as Error).message} Pass --stream. If \`althing data ls\` lists the file, first run \`althing data rm ${request.dataset}\`.`,
			);
		const needsPerson =
			schema.person === undefined &&
			error instanceof AlthingError &&
			/^(?:budget|policy)\.unit$/.test(error.code);
		if (!needsPerson) throw error;
		const { code, message, facts } = error;
		throw new AlthingError(code, `${message} To protect persons, pass --person COLUMN.`, facts);
	});
}

/** Returns the job for a size, by default the dataset's public one. */
export function jobFor(
	options: TrainOptions,
	{ dataset, schema, publicTrainingRows, shares, allowance }: Prepared,
	size: Size = publicSize(publicTrainingRows),
) {
	const about = cardText(dataset, schema, options, shares);
	return trainingJob(dataset, schema, options, { privacy: shares.training, about, allowance, size });
}

/** Returns the request that checks a run's queries and its job. */
export function checkRequest({ options }: Run, prepared: Prepared): ParamsOf<"train.check"> {
	const { sizeEpsilon: queryEpsilon, medianEpsilon } = prepared.shares;
	return {
		dataset: prepared.dataset,
		spec: jobFor(options, prepared),
		stream: prepared.stream,
		queryEpsilon,
		...(medianEpsilon && { medianEpsilon }),
	};
}

/** Returns the warnings of a registration about columns that seem to identify persons, and rows that repeat or are no records. */
export function rowWarnings({ summary }: DatasetDetail): string[] {
	return (summary?.rowWarnings ?? [])
		.filter(({ kind }) => kind !== "repeatedKey")
		.map(({ message }) => message);
}

/**
 * Warns of totals and repeated records before the training is paid for, because they weaken its guarantee. At a terminal,
 * the operator must agree to go on. Odd files of a folder are named too.
 * @throws AlthingError `train.cancelled`
 */
export async function confirmRows({ out }: Run, { summary }: DatasetDetail): Promise<void> {
	const doubts = (summary?.rowWarnings ?? []).filter(
		({ kind }) => kind === "totals" || kind === "repeatedRecords",
	);
	for (const message of [...(summary?.fileWarnings ?? []), ...doubts.map((one) => one.message)])
		out.note(`warning: ${printable(message)}`);
	if (doubts.length === 0 || !isInteractive(out)) return;

	const answer = await askingOnTerminal((ask) => ask("Train on these rows anyway? [y/N] "), "cancel");
	if (!/^y(?:es)?$/i.test(answer.trim()))
		throw new AlthingError(
			"train.cancelled",
			"Nothing was trained. Correct the files, and run the command again.",
		);
}
