/** Tracks how far a restored node's request for its predecessor's seat has come. */
import { failureText } from "../network/diagnosis/failureText.ts";
import { TURNED_AWAY } from "../network/diagnosis/findings.ts";
import type { PeerState } from "../network/port.ts";
import type { CandidacyReport } from "./candidacyReport.ts";

const MOVED =
	"If the members' addresses have changed, add one member's address and peer ID to network.bootstrap, and restart the node.";
const JOIN = "Otherwise ask a member for a ticket, and run `althing federation join`.";

/**
 * @param refusal the reason that a member gave, which is untrusted text
 * @param peers the members that the backup names
 */
export function seatReport(
	{
		requestId,
		isDelivered,
		refusal,
	}: { requestId: string; isDelivered: boolean; refusal: string | undefined },
	peers: readonly PeerState[],
): CandidacyReport {
	const subject = "this restored node's request to rejoin";
	if (refusal !== undefined)
		return {
			state: "refused",
			detail: `a member refused ${subject}, and answered ${JSON.stringify(refusal)}`,
			remedy: `The node keeps asking, in case the cause can be fixed. ${JOIN}`,
		};

	const isLinked = peers.some(({ connected }) => connected);
	const failure = isLinked ? undefined : peers.find((peer) => peer.failure !== undefined)?.failure;
	if (failure?.reason === TURNED_AWAY.reason)
		return {
			state: "refused",
			detail: `a member is refusing ${subject}`,
			remedy: `If a node was restored from this backup before, restore a later backup. ${JOIN}`,
		};

	if (!isDelivered)
		return {
			state: "undelivered",
			detail: `no member has received ${subject}: ${failure === undefined ? "none has answered yet" : failureText(failure)}`,
			remedy: `${failure === undefined ? "" : `${failure.advice} `}The node keeps asking. ${MOVED}`,
			failure,
		};

	const lost = failure === undefined ? "" : `, but has lost its connection to them: ${failureText(failure)}`;
	return {
		state: "delivered",
		detail: `this restored node has asked to rejoin and is waiting for the members' approval${lost}`,
		remedy: `Each of the other members must run \`althing federation approve ${requestId}\`.`,
		failure,
	};
}
