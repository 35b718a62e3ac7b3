/** What a training has spent so far, which each of its errors states. */
import { AlthingError, messageOf } from "../../crypto/error.ts";
import type { Spent } from "../api/jobs/trainings.ts";

export function nothingSpent(): Spent {
	return { description: 0, size: 0, training: 0 };
}

/** Error codes that occur before a part's charge. A query is charged before it reads the file. */
const REFUSALS = {
	description: /^(?:data|budget)\./,
	size: /^(?:query|budget|policy)\./,
	training: /^(?:job|data|budget|policy)\./,
};

/**
 * Makes a call that charges the budget. The epsilon counts as spent unless the call is refused or cancelled, because
 * any other error, such as a lost connection, may come after the charge.
 */
export async function charging<Answer>(
	spent: Spent,
	part: keyof Spent,
	epsilon: number,
	call: () => Promise<Answer>,
): Promise<Answer> {
	const before = spent[part];
	spent[part] = Number((before + epsilon).toPrecision(12));
	return call().catch((error: unknown) => {
		const code = error instanceof AlthingError ? error.code : "";
		if (code === "train.cancelled" || REFUSALS[part].test(code)) spent[part] = before;
		throw error;
	});
}

/**
 * Adds the privacy budget spent so far to an error's message, unless it states that already. For a job that ended early,
 * it states the fact `ledgerRise` instead of the whole job's epsilon. The fact `epsilonSpent` stays an upper bound.
 * @param limit the training's epsilon, to which its parts compose even if their sum is larger
 */
export function withCost(
	error: unknown,
	spent = nothingSpent(),
	limit = Number.POSITIVE_INFINITY,
): AlthingError {
	if (error instanceof AlthingError && "epsilonSpent" in error.facts) return error;
	const { code, message, facts } =
		error instanceof AlthingError ? error : { code: "cli.failed", message: messageOf(error), facts: {} };
	const totalWith = (training: number) => Math.min(limit, spent.description + spent.size + training);
	const epsilonSpent = totalWith(spent.training);
	const figure = (epsilon: number): number => Number(epsilon.toPrecision(3));
	const { ledgerRise } = facts as { ledgerRise?: number };
	const training = ledgerRise === undefined ? spent.training : 0;
	const parts = Object.entries({
		"the schema": spent.description,
		"counting records": spent.size,
		training,
	}).flatMap(([step, epsilon]) => (epsilon === 0 ? [] : `${figure(epsilon)} on ${step}`));

	const composed = spent.description + spent.size + training > limit ? ", composed of" : ":";
	const bound = `epsilon ${figure(totalWith(training))} at most${composed} ${parts.join(", ")}.`;
	const earlier = parts.length === 0 ? "" : ` Before the training, this run spent ${bound}`;
	const whole = epsilonSpent === 0 ? "No privacy budget was spent." : `This run spent ${bound}`;
	const cost =
		ledgerRise === undefined
			? whole
			: `The dataset's spent privacy budget increased by epsilon ${figure(ledgerRise)} during the training.${earlier}`;
	return new AlthingError(code, `${message}\n${cost}`, { ...facts, epsilonSpent }, { cause: error });
}
