/** `althing train` has no flag for its rounds. Simulated nodes share their modules with the test, which can add the parameter. */
import { afterAll, beforeAll } from "vitest";
import { methods } from "#node/rpc/methods/index.ts";
import { MIN_ADDITIVE_ROUNDS } from "#src/techniques/training/job/additiveChoice.ts";

const FEW_ROUNDS = 3;

interface Request {
	readonly epsilon?: number;
	readonly model?: string;
	readonly format?: string;
}

/** Returns undefined for the trainings that choose their own rounds: exact ones, repeated ones and trees. */
function chooseRounds({ epsilon, model, format }: Request): number | undefined {
	if (epsilon === undefined || format === "xgboost") return undefined;
	if (model === undefined || model === "additive") return MIN_ADDITIVE_ROUNDS;
	return model.endsWith("_regression") ? FEW_ROUNDS : undefined;
}

/** Gives few rounds to this file's private trainings that name none. Use it only where a model's quality does not matter. */
export function shortenTrainings(): void {
	for (const name of ["train.plan", "train.start"]) {
		const method = methods.get(name)!;
		const { handler } = method;
		beforeAll(() => {
			method.handler = (context, params) => {
				const request = params as Request;
				const rounds = chooseRounds(request);
				return handler(context, rounds === undefined ? request : { rounds, ...request });
			};
		});
		afterAll(() => {
			method.handler = handler;
		});
	}
}
