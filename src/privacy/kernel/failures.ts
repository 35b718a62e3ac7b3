/** Keeps the errors of code that reads records from showing in a private job. */
import { AlthingError } from "#crypto/error.ts";

/**
 * Failures to reach the records at all: an unreadable or changed source, an absent trainer, a task that is ending. They
 * do not depend on a record's values, except as the statement of a job with a custom trainer says.
 */
const OF_THE_SOURCE = /^(?:data|trainer|workers)\./;

/**
 * Returns undefined in place of an error, whose occurrence and text may depend on a record.
 * @param compute must concern one unit of privacy alone, so that leaving it out is within the sensitivity
 * @throws AlthingError only for a failure of the source
 */
export async function unlessFailed<Result>(compute: () => Promise<Result>): Promise<Result | undefined> {
	try {
		return await compute();
	} catch (error) {
		if (error instanceof AlthingError && OF_THE_SOURCE.test(error.code)) throw error;
		return undefined;
	}
}
