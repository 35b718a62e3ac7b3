/** A technique's warnings about a proposed job, from public facts only. They are advice, and decide nothing. */
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { publicSizeOf } from "#src/jobs/keys/recordCap.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";

interface ExpectedSizes {
	/** This organization's dataset, with its public sizes. */
	readonly own: Pick<OwnRecords, "trainingRows" | "heldOutRows" | "description"> | undefined;
	readonly participants: number;
	/** The public sizes that other members declared when they accepted. Published schemas have no sizes. */
	readonly declared?: readonly number[];
}

/** Returns the technique's warnings, followed by the size that they assume. Empty if there are none. */
export function foreseen(
	spec: ResolvedSpecification,
	plan: Pick<JobPlan, "planned">,
	{ own, participants, declared = [] }: ExpectedSizes,
): string[] {
	if (own === undefined) return [];
	const ownSize = publicSizeOf(own);
	const others = participants - declared.length;
	const units = declared.reduce((sum, size) => sum + size, others * ownSize);
	const warnings = techniqueOf(spec).foresee?.(spec, plan.planned, units) ?? [];
	if (warnings.length === 0) return [];
	const total = `${units.toLocaleString("en")} ${own.description.person === undefined ? "records" : "persons"}`;
	const assumed = `this organization's public size (${ownSize.toLocaleString("en")})`;
	const basis =
		declared.length === 0
			? `${assumed} at each of ${participants} participants`
			: `the declared sizes of ${declared.length} of ${participants} participants, and ${assumed} for the rest`;
	return [
		...warnings,
		`This forecast assumes ${total}: ${basis}. Public sizes are upper bounds, and a cohort filter or missing values reduce the number of records used.`,
	];
}
