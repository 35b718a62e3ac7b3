/** The error for stored outputs that an earlier version computed with a different circuit. */
import { AlthingError } from "#crypto/error.ts";

/**
 * Returns the error for state stored by an earlier circuit. Its values mean something else in the current
 * circuit, so reading them could give a wrong number.
 */
export function earlierCircuit(): AlthingError {
	return new AlthingError(
		"mpc.earlier_version",
		"An earlier version computed this job with another circuit, and this version cannot open its result. Submit the job again.",
	);
}
