/** State shared by the steps of `althing train`, and the node's check of a job before any charge. */
import { AlthingError } from "../../../crypto/error.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import type { Output } from "../common/output.ts";
import type { Allowance } from "./ledgerFit.ts";
import type { TrainOptions } from "./options.ts";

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
 * A registered dataset to train on. The node has checked the job, at the dataset's public size, and the count
 * query that precedes it.
 */
export interface Prepared {
	readonly dataset: string;
	readonly schema: DatasetSchema;
	/** The node's public count of training records. */
	readonly publicTrainingRows: number;
	readonly allowance: Allowance;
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
	{ spent }: Run,
	step: keyof Run["spent"],
	epsilon: number,
	call: () => Promise<Answer>,
): Promise<Answer> {
	spent[step] = epsilon;
	return call().catch((error: unknown) => {
		if (error instanceof AlthingError && REFUSALS[step].test(error.code)) spent[step] = 0;
		throw error;
	});
}

/** Error codes that occur before a step's charge. A query is charged before it reads the file. */
const REFUSALS = {
	description: /^(?:data|budget)\./,
	size: /^(?:query|budget|policy)\./,
	training: /^(?:job|data|budget|policy)\./,
};

/** @throws AlthingError with the code that the job, or a release before it, would be refused with */
export async function check({ client }: Run, request: ParamsOf<"train.check">): Promise<void> {
	await client.call("train.check", request, READING);
}
