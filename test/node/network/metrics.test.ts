import { Registry } from "prom-client";
import { expect, it } from "vitest";
import { codeOf } from "./contract.ts";
import { bytes, startNode, TestMembership } from "./fixtures.ts";

it("counts faults and libp2p's own figures in the registry it is given", async () => {
	const metrics = new Registry();
	const a = await startNode("a", new TestMembership(["a"]), { metrics });
	const stranger = await startNode("m", new TestMembership(["a"]), { bootstrap: a.addresses() });
	expect(await codeOf(stranger.request(a.self, "inner", { body: bytes("") }))).toBe("network.refused");
	a.reportFault(stranger.self, "federation.malformed");
	const text = await metrics.metrics();
	expect(text).toMatch(/althing_network_faults_total\{code="federation.malformed"\} 1/);
	expect(text).not.toContain("network.not_a_member");
	expect(text).toContain("libp2p_data_transfer_bytes_total");
});
