/**
 * Notifies connected peers when this node's addresses or protocols change. libp2p's automatic push would also
 * repeat unchanged information one second after every start, at the cost of a stream and a signed record per
 * peer.
 */
import type { Node } from "../node.ts";

type Self = Pick<Node, "getMultiaddrs" | "getProtocols" | "getConnections" | "addEventListener">;

/** @param node just started */
export function pushChanges(node: Self, push: () => Promise<void>): void {
	const describe = () =>
		JSON.stringify([node.getMultiaddrs().map(String).sort(), node.getProtocols().sort()]);
	// A peer that connected during startup, such as a relay, may have outdated information.
	let told = node.getConnections().length === 0 ? describe() : undefined;
	node.addEventListener("self:peer:update", () => {
		const now = describe();
		if (now === told) return;
		told = now;
		// A peer that misses the push learns it on its next connection.
		push().catch(() => {});
	});
}
