/** The federation that jobs are generated for, and the checks that its nodes make before they plan a job. */
import { AlthingError } from "#crypto/error.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { ownCharter } from "#node/jobs/singleOrganization.ts";
import { type Charter, rulesSchema } from "#protocols/federation/index.ts";
import { withChosenPrivacy } from "#src/catalog/openPrivacy.ts";
import { unfitFor } from "#src/catalog/ownSchema.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { unitMismatch } from "#src/jobs/keys/unitRules.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { COUNTRIES, type Mapping } from "./vocabulary.ts";

/** The members' peer ids, sorted. The first one submits. A runner with real nodes replaces them. */
export const PEERS = Array.from(
	{ length: 9 },
	(_, at) => signingKeyFromSeed(new Uint8Array(32).fill(at)).peer,
).sort();

/** Rules that allow as much as a charter can. */
export const RULES = {
	minimumCohort: 2,
	privacyFloor: {
		maximumEpsilon: 100,
		maximumDelta: 1e-3,
		requireDifferentialPrivacy: false,
		techniques: ["distributed_gaussian", "site_gaussian", "none"],
	},
};

export function characteristicsAt(site: number) {
	return { country: COUNTRIES[site % COUNTRIES.length]! };
}

function charterFor(spec: Specification, count: number): Charter {
	const own = ownCharter(PEERS[0]!, "Organization 0");
	if (techniqueOf(spec).alone) return own;
	const members = PEERS.slice(0, count).map((peer) => ({ ...own.members[0]!, peer }));
	return { ...own, members, rules: rulesSchema.parse(RULES) };
}

export interface Admitted {
	readonly spec: Specification;
	readonly who: Participation;
}

/**
 * @param datasets of all members, in the order of {@link PEERS}
 * @throws AlthingError with the first member's refusal
 */
export function admit(file: Mapping, datasets: readonly OwnRecords[]): Admitted {
	const { description } = datasets[0]!;
	const checked = checkAnyJob(file);
	const charter = charterFor(checked, datasets.length);
	const chosen = withChosenPrivacy(checked, file, description, charter.rules.privacyFloor);
	const spec = resolveSpecification(asProposed(chosen), description);
	const who = requireCharter(spec, charter);

	const { promise, bringsRecords, model } = traitsOf(spec);
	// This refuses a model that does not fit the dataset.
	model?.parameters();
	const mismatch = unitMismatch(promise, spec.data.set, description);
	if (mismatch !== undefined) throw new AlthingError("policy.unit", mismatch);
	for (const dataset of datasets.slice(0, charter.members.length)) {
		const unfit = bringsRecords?.(dataset.peer!) !== false && unfitFor(spec, dataset);
		if (unfit) throw new AlthingError(unfit.code, unfit.reason);
	}
	return { spec, who };
}
