/**
 * The wording versions of assessments and reports. To reword a text, edit it in place and add no version. A report with
 * the old text then verifies by the digests in the log (node/compliance/reporting/verifyReport.ts). Only
 * other results from the same entries need a version.
 */

/** The earlier releases whose reports the versions rebuild byte for byte. */
export const REPRODUCED_RELEASES: readonly string[] = ["althing 0.3.0", "althing 0.4.0"];

export type Wording = 1 | 2 | 3 | 4 | 5;

/** The version of new assessments and reports, and the last. */
export const WORDING = 5 satisfies Wording;
/** The first version in plain sentences, with advice. "Earlier wordings" are those before it. */
export const PLAIN_WORDING = 3 satisfies Wording;
/** The first version that names an unapproved job's submitter and the remedy's settings, and says that a retraining failed. */
export const SPECIFIC_WORDING = 4 satisfies Wording;
/** The first version whose registers know a restored node's former identity, and say what its log lacks. */
export const RESTORE_WORDING = 5 satisfies Wording;

/** A text that is the same in all versions, or one text for each. */
export type Phrase = string | Readonly<Record<Wording, string>>;

/** A finding contains user-chosen names, so its wording has to be selected before it is assembled. */
export function reworded(current: string, second: string, first = second): Phrase {
	return { 1: first, 2: second, 3: current, 4: current, 5: current };
}

export function textIn(wording: Wording, phrase: Phrase): string {
	return typeof phrase === "string" ? phrase : phrase[wording];
}
