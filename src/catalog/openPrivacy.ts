/**
 * The privacy settings that the submitting node chooses for an untuned training job, which is one that leaves out
 * `privacy.mechanism` or `privacy.delta`. They follow from the public schema and the charter, and are signed with the job.
 */
import type { DatasetSchema } from "../data/schema.ts";
import type { UnitRule } from "../jobs/keys/unitRules.ts";
import type { Specification } from "../jobs/specification.ts";
import { isMapping } from "../yaml/schemaForms.ts";
import { checkSignedJob } from "./specification.ts";

type Keys = Readonly<Record<string, unknown>>;

interface PrivacyFloor extends UnitRule {
	readonly maximumDelta: number;
}

const TECHNIQUES = ["federated_learning", "differential_privacy"];

/** Returns the checked `privacy` of an untuned job, and which of its keys were not written. */
function openPrivacyOf(spec: Specification, { privacy: written }: Keys) {
	const privacy = "privacy" in spec ? spec.privacy : undefined;
	if (!TECHNIQUES.includes(spec.technique) || !isMapping(privacy) || !isMapping(written)) return undefined;
	const open = ["mechanism", "delta", "unit"].filter((key) => written[key] === undefined);
	const isUntuned = privacy.mechanism !== "none" && open.some((key) => key !== "unit");
	return isUntuned ? { privacy, open } : undefined;
}

/** Removes the defaults that {@link withChosenPrivacy} may replace from a job that was parsed from `written`. */
export function withOpenPrivacy(spec: Specification, written: Keys): Keys {
	const found = openPrivacyOf(spec, written);
	if (found === undefined) return { ...spec };
	const stated = Object.entries(found.privacy).filter(([key]) => !found.open.includes(key));
	return { ...spec, privacy: Object.fromEntries(stated) };
}

/**
 * Protects persons if the schema names one, and meets the charter's limits on delta and on a person's organizations.
 * Each choice is stricter than the default that it replaces.
 * @param spec the result of checking `written`
 * @param own this organization's schema of the dataset
 * @throws AlthingError `job.invalid`
 */
export function withChosenPrivacy(
	spec: Specification,
	written: Keys,
	own: DatasetSchema | undefined,
	{ maximumDelta, minimumSitesPerPerson: sitesPerPerson }: PrivacyFloor,
): Specification {
	const found = openPrivacyOf(spec, written);
	if (found === undefined) return spec;
	const { privacy, open } = found;
	const hasPerson = (spec.data.description ?? own)?.person !== undefined;
	const unit = open.includes("unit") && hasPerson ? "person" : privacy.unit;
	const delta = open.includes("delta") ? Math.min(Number(privacy.delta), maximumDelta) : privacy.delta;
	const sites = unit === "person" && sitesPerPerson !== undefined && { sitesPerPerson };
	return checkSignedJob({ ...spec, privacy: { ...sites, ...privacy, unit, delta } });
}
