/** The warning about a private survival analysis that ran as release 0.3 runs it. */

import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { Context } from "./context.ts";

const LATE_EVENTS = {
	code: "study.outside_bounds",
	message:
		"This study used the behavior of builds without the capability `revised-studies`, in which an event after the upper bound of the time variable counts as an event at the bound. If follow-up can exceed that bound, run the study again once every member has upgraded.",
};

/** An exact study counts its clamped times, and warns itself. */
export function listLateEventWarnings({ isPrivate, setting }: Context): AnswerWarning[] {
	return isPrivate && !setting.behaviors.readsRecordedTimes ? [LATE_EVENTS] : [];
}
