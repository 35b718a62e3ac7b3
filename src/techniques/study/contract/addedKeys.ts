/** Helpers for the code that adds keys to a kind of analysis, and that checks them. */
import type { z } from "zod";
import { AlthingError } from "#crypto/error.ts";

/** Returns a kind's schema with further keys. It keeps its description and its checks. */
export function extendKeys<Keys extends z.ZodType>(keys: Keys, added: z.ZodRawShape): Keys {
	return (keys as unknown as z.ZodObject).safeExtend(added).meta(keys.meta() ?? {}) as unknown as Keys;
}

/** Returns the error `job.invalid`. */
export function refuseJob(message: string): AlthingError {
	return new AlthingError("job.invalid", message);
}

/** Says which part of the job an error is about. */
export function reportUnder<Result>(part: string, action: () => Result, facts = {}): Result {
	try {
		return action();
	} catch (cause) {
		if (!(cause instanceof AlthingError)) throw cause;
		throw new AlthingError("job.invalid", `${part}: ${cause.message}`, facts, { cause });
	}
}

/** Returns the error for a key that only exact studies take. */
export function refuseExactKey(key: string): AlthingError {
	return refuseJob(
		`\`${key}\` has no differentially private form. Remove it, or set privacy.mechanism to none.`,
	);
}
