/**
 * Explains the errors of dials and hellos. A library's error can quote the other side, so its message selects one of
 * the fixed texts here and is never shown.
 */
import { AlthingError } from "#crypto/error.ts";
import { OutboundError } from "../../outbound/failure.ts";
import { type Finding, outboundFinding } from "./advice.ts";

export const NO_ADDRESS: Finding = {
	step: "address",
	obstacle: { code: "no_address" },
	reason: "no address that this node can dial is known",
	advice:
		"Ask the other operator to set network.announce to a TCP or WebSocket address, or to use a relay. You can also add the other node's address, ending in /p2p/PEER_ID, to network.bootstrap. Restart the node whose settings changed.",
};

export const BANNED: Finding = {
	step: "handshake",
	obstacle: { code: "hello" },
	reason: "this node has banned the peer for a short time",
	advice: "Check this node's log to see why the peer was banned.",
};

export const TURNED_AWAY: Finding = {
	step: "handshake",
	obstacle: { code: "not_admitted" },
	reason: "the peer does not know this node as a member or as a candidate",
	advice:
		"The network needs no change. If this node is joining, its ticket has already been used or has expired, so ask for a new one. Otherwise, compare your output of `althing federation show` with the other operator's. If this node's membership ended while it was offline, stop the node and run `althing federation abandon`.",
};

export const RELAY_UNREACHED: Finding = {
	step: "relay",
	obstacle: { code: "relay" },
	reason: "the relay could not be reached",
	advice: "Ask the relay's operator whether it is running.",
};

/** Explains a dial that failed before or during the Noise handshake. */
export function dialFinding(error: unknown, isTimeout: boolean, isLoopback = false): Finding {
	if (error instanceof OutboundError) return outboundFinding(error);
	const step = "handshake";
	if (String(error).includes("does not match expected remote identity"))
		return {
			step,
			obstacle: { code: "other_node" },
			reason: "another node answered",
			advice: isLoopback
				? "A loopback address leads to this machine, so this result is expected if the peer runs on another machine. `althing doctor` tries the peer's other addresses. If the peer runs on this machine, ask its operator for the current address and peer ID."
				: "Ask the other operator for the node's current address and peer ID.",
		};
	return {
		step,
		obstacle: { code: "handshake" },
		reason: isTimeout
			? "the connection opened, but the Noise handshake got no answer"
			: "the connection opened, but the Noise handshake failed",
		advice:
			"Ask the other operator whether this address leads to a running node or relay of this federation, and whether a relay has the right `--federation` id. If so, ask both network teams to let the connection pass without protocol inspection: it is libp2p with Noise, not HTTP.",
	};
}

/** Explains why a relay that was reached did not open a circuit. The statuses are those of circuit relay v2. */
export function circuitFinding(error: unknown): Finding {
	const step = "relay";
	switch (/with status (\w+)$/.exec(String(error))?.[1]) {
		case "NO_RESERVATION":
		case "CONNECTION_FAILED":
			return {
				step,
				obstacle: { code: "relay" },
				reason: "the relay answered, but the peer is not connected to it",
				advice:
					"Your network needs no change. Ask the other operator to start the node and run `althing doctor`.",
			};
		case "PERMISSION_DENIED":
			return {
				step,
				obstacle: { code: "relay" },
				reason: "the relay refused to connect this node to the peer",
				advice: "Ask the relay's operator to admit both nodes.",
			};
		default:
			return {
				step,
				obstacle: { code: "relay" },
				reason: "the relay was reached, but opened no circuit",
				advice:
					"Ask the relay's operator to check its log and its limits, and whether `--only` leaves out either node.",
			};
	}
}

/** Explains a hello that failed on an encrypted connection. */
export function helloFinding(error: unknown): Finding {
	const known = error instanceof AlthingError ? error : undefined;
	if (known?.code === "network.version_mismatch")
		return {
			step: "version",
			obstacle: { code: "version" },
			// This node wrote the message, and validated the name of the peer's build in it.
			reason: known.message.replace(/^./, (first) => first.toLowerCase()).replace(/\.$/, ""),
			advice: "The network needs no change. See docs/how-to/backup-and-upgrade.md.",
		};
	if (known?.code === "network.refused") return TURNED_AWAY;
	return {
		step: "handshake",
		obstacle: { code: "hello" },
		reason: "the encrypted connection opened, but the peer did not complete the Althing handshake",
		advice: "The peer may be overloaded, or may have banned this node. Ask its operator to check the log.",
	};
}
