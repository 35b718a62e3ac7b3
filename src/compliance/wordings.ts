/**
 * The wording versions of assessments and reports. A report is verified by regenerating it byte for byte, so the texts
 * of a released version are frozen. Changing any of them, including a finding, requires a new version.
 */

export type Wording = 1 | 2 | 3;

/** The version of new assessments and reports. */
export const WORDING = 3 satisfies Wording;

/** A text that is the same in all versions, or one text for each. */
export type Phrase = string | Readonly<Record<Wording, string>>;

/** A finding contains user-chosen names, so its wording has to be selected before it is assembled. */
export function reworded(current: string, second: string, first = second): Phrase {
	return { 1: first, 2: second, 3: current };
}

export function textIn(wording: Wording, phrase: Phrase): string {
	return typeof phrase === "string" ? phrase : phrase[wording];
}
