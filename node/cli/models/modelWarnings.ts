/** The warnings that every command gives when it shows or uses a job's model. */
import type { ModelWarnings } from "../../api/jobs/models.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";

export function modelWarnings({
	versionWarning,
	erasureWarning,
	unfinishedWarning,
}: ModelWarnings): string[] {
	return [versionWarning, erasureWarning, unfinishedWarning]
		.filter((warning) => warning !== undefined)
		.map(printable);
}

/** @param subject tells the model apart from another that the command uses */
export function warnAboutModel(out: Pick<Output, "note">, model: ModelWarnings, subject?: string): void {
	for (const warning of modelWarnings(model))
		out.note(`warning: ${subject === undefined ? "" : `${subject}: `}${warning}`);
}
