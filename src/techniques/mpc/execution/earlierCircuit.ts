/** The end of a job that one version computed and a later one, with another circuit, was to open. */
import { AlthingError } from "../../../../crypto/error.ts";

/** Stored values mean something else in the present circuit, so reading them could give a wrong number. */
export function earlierCircuit(): AlthingError {
	return new AlthingError(
		"mpc.earlier_version",
		"An earlier version computed this job with another circuit, and this version cannot open its result. Submit the job again.",
	);
}
