import { expect, it, vi } from "vitest";
import { pushChanges } from "#node/network/libp2p/discovery/selfUpdates.ts";

/** @returns counts the pushes after an update */
function started(connections: object[]) {
	const self = { addresses: ["/ip4/10.0.0.1", "/ip4/10.0.0.2"], protocols: ["/a"] };
	const node = Object.assign(new EventTarget(), {
		getMultiaddrs: () => self.addresses,
		getConnections: () => connections,
		getProtocols: () => self.protocols,
	});
	const push = vi.fn(() => Promise.reject(new Error("a peer is gone")));
	pushChanges(node as never, push);
	return (change: Partial<typeof self>) => {
		Object.assign(self, change);
		node.dispatchEvent(new Event("self:peer:update"));
		return push.mock.calls.length;
	};
}

it("pushes each change of addresses or protocols once, and no update that changes nothing", () => {
	const pushesAfter = started([]);
	expect(pushesAfter({ addresses: ["/ip4/10.0.0.2", "/ip4/10.0.0.1"] })).toBe(0);
	expect(pushesAfter({ addresses: ["/ip4/10.0.0.1"] })).toBe(1);
	expect(pushesAfter({})).toBe(1);
	expect(pushesAfter({ protocols: ["/a", "/b"] })).toBe(2);
});

it("pushes the first update to a peer that connected during the start", () => {
	expect(started([{}])({})).toBe(1);
});
