/** Names the unit of privacy, in the same words for the CLI, the dashboard and reports. */
import type { AccountUnit, PrivacyUnit } from "./records.ts";

/** The unit of a job, a charge or an account. Without one, it is the record. */
export interface StatedUnit {
	readonly unit?: PrivacyUnit | AccountUnit | undefined;
	readonly sitesPerPerson?: number | undefined;
}

/** Returns a phrase to follow an epsilon, such as "per person". */
export function unitText({ unit = "record", sitesPerPerson = 1 }: StatedUnit): string {
	if (unit === "mixed") return "in mixed units";
	return `per ${unit}${sitesPerPerson > 1 ? ` at up to ${sitesPerPerson} organizations` : ""}`;
}

interface AccountWithUnits extends StatedUnit {
	readonly requiredUnit?: "person" | undefined;
	readonly byUnit?:
		| readonly { readonly unit: PrivacyUnit; readonly epsilon?: number | undefined }[]
		| undefined;
}

/** Returns the sentences that explain the total of an account with persons, and none for any other account. */
export function unitNotes(
	{ unit, sitesPerPerson, requiredUnit, byUnit }: AccountWithUnits,
	figure: (epsilon: number) => string | undefined,
): string[] {
	const parts = byUnit?.map(
		(part) => `epsilon ${part.epsilon === undefined ? "unbounded" : figure(part.epsilon)} ${unitText(part)}`,
	);
	return [
		requiredUnit && "This account protects persons and refuses charges per record or organization.",
		unit === "mixed" &&
			"The total is not a guarantee per person, because it covers a dataset or a charge with another unit. All charges count toward the limit.",
		sitesPerPerson !== undefined &&
			`The total assumes that no person has rows at more than ${sitesPerPerson} of a job's participants.`,
		parts && `Over all periods, by unit and unconverted: ${parts.join("; ")}.`,
	].filter((note) => typeof note === "string");
}
