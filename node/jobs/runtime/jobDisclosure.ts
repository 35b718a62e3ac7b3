/** A job's disclosure statement at this node. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { StatedDisclosure } from "#src/audit/statedDisclosure.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { exactItems } from "#src/jobs/disclosure.ts";
import { corruptionIn } from "../admission/sumProtection.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { JobRuntime } from "./jobRuntime.ts";

type Proposed = Pick<JobRuntime, "spec" | "charter"> & { readonly proposal: { readonly submitter: PeerId } };

/** Returns this version's statement for this organization, with the names that the job's charter gives to peers. */
export function jobDisclosure({ spec, charter, proposal }: Proposed, self: PeerId): StatedDisclosure {
	const nameOf = (peer: PeerId) => organizationOf(charter, peer);
	const corruption = assumedCorruptIn({ spec, charter });
	return stateDisclosure(spec, { self, submitter: proposal.submitter, corruption, nameOf });
}

/** The number of members that may be corrupt without breaking the job's statement. */
export function assumedCorruptIn({ spec, charter }: Pick<Proposed, "spec" | "charter">): number {
	return corruptionIn(spec, charter, charter.members.length);
}

/** Whether a job with an exact disclosure has started with this organization's records. A later failure still counts. */
export function hasExactResult({ spec, self, participates }: JobRuntime): boolean {
	return (
		participates &&
		(traitsOf(spec).bringsRecords?.(self) ?? true) &&
		exactItems(disclosureOf(spec)).length > 0
	);
}
