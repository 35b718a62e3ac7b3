/** Audit log entries for changes to the charter and to the federation's threshold key. */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { publicKey } from "../../crypto/threshold/keyset.ts";
import { type Charter, charterHashText } from "../../protocols/federation/index.ts";
import type { CurrentKey } from "../../protocols/threshold/index.ts";
import type { NewEntry } from "../../src/audit/entry.ts";
import type { AmendmentPreview, AmendmentReview } from "../api/federation/membership.ts";

export function charterChanged(federationId: string, charter: Charter): NewEntry {
	const { federation, version, rules } = charter;
	const members = charter.members.map(({ peer, organization }) => ({ peer, organization }));
	const facts = { federationId, federation, version, charterHash: charterHashText(charter), members, rules };
	return { type: "charter.changed", facts };
}

export function amendmentProposed(
	request: string,
	preview: AmendmentPreview,
	actor: string | undefined,
): NewEntry {
	const facts = { request, charterVersion: preview.charterVersion, ...reviewFacts(preview) };
	return { type: "charter.proposed", actor, facts };
}

/** What a person was shown about an amendment. */
export function reviewFacts({ differences }: AmendmentReview) {
	return {
		changes: differences.map(({ key, before, after }) => `${key}: ${after} instead of ${before}`),
		weakens: differences.some(({ risk }) => risk !== undefined),
	};
}

/** @returns undefined if nothing has changed */
export function keyChanged(before: CurrentKey | undefined, now: CurrentKey): NewEntry | undefined {
	const change = changeOf(before, now);
	const { epoch, threshold, holders } = now.keyset;
	return change && { type: "key.changed", facts: { change, epoch, threshold, holders: [...holders] } };
}

function changeOf(before: CurrentKey | undefined, { keyset, share }: CurrentKey) {
	if (before === undefined) return "made";
	const { epoch, threshold, holders } = before.keyset;
	if (epoch === keyset.epoch)
		return before.share === undefined && share !== undefined ? "recovered" : undefined;
	if (!equalBytes(publicKey(before.keyset, "signing"), publicKey(keyset, "signing"))) return "made";
	return threshold === keyset.threshold && holders.join() === keyset.holders.join()
		? "refreshed"
		: "reshared";
}
