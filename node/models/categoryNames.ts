/** The names that a model's explanation gives to the categories that its schema does not list. */
import { AlthingError } from "../../crypto/error.ts";
import { bucketOfText } from "../../src/data/features/buckets.ts";
import type { CategoryName } from "../../src/data/features/codeNames.ts";
import type { Caller } from "../api/call.ts";
import type { JobDetail } from "../api/jobs/jobs.ts";
import type { OwnFindings } from "../api/jobs/jointTraining.ts";

/** Follows a model's id in the path of an export that has this organization's own names. */
export const OWN_NAMES_SUFFIX = "-own-names";

/** Returns the names that the members have sent with their acceptances. Every member has the same ones. */
export function listSharedNames(members: JobDetail["participants"] = []): CategoryName[] {
	return members
		.flatMap(({ namedCategories = [] }) => namedCategories)
		.flatMap(({ column, values }) => values.map((text) => ({ column, text, bucket: bucketOfText(text) })));
}

/** Returns the names that this node has read from its file without noise, and has not sent. */
export function listOwnNames(labels: OwnFindings["bucketLabels"] = []): CategoryName[] {
	return labels.map(({ column, bucket, text }) => ({
		column,
		text,
		bucket: bucketOfText(bucket),
		isOwn: true,
	}));
}

/** Of the roles that may see a model's curves, only the admin may also see values of the records. */
export function maySeeOwnNames(role: Caller["role"]): boolean {
	return role === "admin";
}

/** @throws AlthingError `rpc.forbidden` */
export function requireOwnNames(role: Caller["role"]): void {
	if (maySeeOwnNames(role)) return;
	throw new AlthingError(
		"rpc.forbidden",
		"Only an admin may export this organization's own category names, because they are read from its records without noise. Export the model without them.",
		{ role },
	);
}
