/** Job events for the event stream. Each has structured data and a readable message. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { AgreementOutput } from "#protocols/agreement/index.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import type { JsonObject } from "../../api/common.ts";

export interface JobEventData {
	readonly type: string;
	readonly data: JsonObject;
}

/** Returns a peer's name under a charter, distinct from any namesake's, or the peer id if it is not a member. */
export function organizationOf(charter: Charter, peer: PeerId): string {
	return distinctName(charter.members, peer);
}

/** Returns the event that names the participant whose restart aborted a computation attempt. */
export function restartEvent(
	charter: Charter,
	{ peer, round }: { readonly peer: PeerId; readonly round: number },
): JobEventData {
	const reason = `${organizationOf(charter, peer)} restarted`;
	const message = `round ${round + 1} restarts: ${reason}`;
	return { type: "job.retry", data: { message, round, reason, peer } };
}

/** Returns the event for an agreement output. Undefined if a state change already reports it. */
export function agreementEvent(
	charter: Charter,
	name: string,
	output: AgreementOutput,
): JobEventData | undefined {
	switch (output.kind) {
		case "proposed": {
			const { submitter } = output.proposal;
			const message = `${organizationOf(charter, submitter)} proposes job ${name}`;
			return { type: "job.proposed", data: { message, name, submitter } };
		}
		case "response": {
			const { peer, accept, reason } = output.response;
			const message = `${organizationOf(charter, peer)} ${accept ? "accepts the job" : `declines the job: ${reason}`}`;
			return { type: "job.response", data: { message, peer, accept, reason } };
		}
		default:
			return undefined;
	}
}
