/** Applies the charter's minimum number of records to a Flower app or a FLARE script, whose records the node cannot count. */
import { AlthingError } from "../../crypto/error.ts";
import { howToAmend } from "../../src/jobs/charterRule.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

export const HOW_TO_STATE_RECORDS =
	"The operator can declare the number of records with `althing data rm DATASET` and `althing data add DATASET trainer://NAME --records COUNT`, repeating its earlier options, such as `--schema`";

/** The error for a stated count of records that the node counts itself. */
export function countedByNode(): AlthingError {
	return new AlthingError(
		"data.bad_description",
		"The node counts these records itself. Declare the number of records only for a Flower app or a FLARE script.",
	);
}

/**
 * Returns what the job may use of an app's reply. Admission has checked the count, but the app's process may have been
 * replaced since.
 * @param stated the operator's count of the training records
 * @throws AlthingError `policy.few_records`
 */
export function admitAppReply(reply: TrainerMessage, stated = 0, minimumRecords = 0): TrainerMessage {
	const { idle, stops } = reply.facts;
	// Such a reply has nothing from the records.
	if (idle === true) return { facts: { idle, stops: stops === true }, arrays: {} };
	if (stated >= minimumRecords) return reply;
	throw new AlthingError(
		"policy.few_records",
		`The charter requires ${minimumRecords} records, and this organization has not stated that many for its app, so the app's reply was not sent. ${HOW_TO_STATE_RECORDS}. ${howToAmend("dataRequirements.minimumRecords")}`,
	);
}
