/**
 * A federation with one member, in which single-organization jobs are proposed, accepted, run and recorded
 * like any other job. No other node learns of them.
 */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Charter } from "../../protocols/federation/index.ts";
import type { Network } from "../network/port.ts";

/** Returns the federation id for this organization's own proposals. No founding charter has this hash. */
export function ownFederationId(self: PeerId): string {
	return toHex(hashFields("althing/organization-alone/1", self));
}

/** Returns a permissive charter. The organization's policy and budgets set the limits. */
export function ownCharter(self: PeerId, organization: string): Charter {
	return {
		format: "althing/charter/1",
		federation: "alone",
		version: 1,
		previous: null,
		members: [{ peer: self, joinedVersion: 1, organization, declared: {}, addresses: [] }],
		rules: {
			assumedCorruptFraction: 0,
			minimumCohort: 1,
			minimumSurvivorFraction: 1,
			privacyFloor: {
				maximumEpsilon: 1000,
				maximumDelta: 1,
				techniques: ["distributed_gaussian", "site_gaussian", "none"],
				requireDifferentialPrivacy: false,
			},
			dataRequirements: { minimumRecords: 0 },
		},
		createdAt: new Date(0).toISOString(),
		changes: [],
	};
}

/** Returns a network without peers. */
export function nobodyElse(self: PeerId): Network {
	const unreachable = async (to: PeerId): Promise<never> => {
		throw new AlthingError("network.unreachable", `${to} cannot be reached from a single-organization job`, {
			peer: to,
		});
	};
	const silent = () => () => {};
	return {
		self,
		send: unreachable,
		request: unreachable,
		onMessage: silent,
		onRequest: silent,
		announce: async () => {},
		onAnnouncement: silent,
		peers: () => [],
		onPeerChange: silent,
	};
}
