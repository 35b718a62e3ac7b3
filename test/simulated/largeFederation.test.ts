/** Three nodes make their federation large, admit a fourth and train without a key. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { digitsJob, Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

it("a federation becomes large, and then trains without a key", async () => {
	const fleet = await Fleet.empty();
	onTestFinished(() => fleet.end());
	const [north, south] = [await fleet.add(), await fleet.add(), await fleet.add()];
	await Promise.all(fleet.nodes.map((node) => node.start()));
	await fleet.found();
	await north.untilFederation("a signature", ({ signature }) => signature !== undefined);
	const { requestId } = await north.call("federation.amend", { rules: { maximumMembers: 1024 } });
	await south.untilFederation("the request", ({ pending }) => pending.length > 0);
	await south.call("federation.approve", { requestId });
	for (const node of fleet.nodes)
		await node.untilFederation("the rule", ({ rules }) => rules.maximumMembers === 1024);
	expect((await runCli(["--data-dir", north.directory, "keys", "show"])).stdout).toContain(
		"has no key, because",
	);
	await expect(north.call("keys.refresh", {})).rejects.toMatchObject({ code: "keys.none" });
	await south.stop();
	expect((await readdir(join(south.directory, "keys"))).filter((name) => name.includes("share"))).toEqual([]);

	const east = await fleet.add();
	await Promise.all([south.start(), east.start()]);
	await fleet.join(north, east);
	await fleet.connected();
	await fleet.addDigits();
	const spec = digitsJob({ rounds: 2 });
	const selecting = { ...spec, selection: { strategy: "uniform", size: 3 } };
	await expect(north.call("job.submit", { spec: selecting })).rejects.toThrow("has no key");
	const { id } = await north.call("job.submit", { spec });
	for (const node of fleet.nodes) await node.untilCompleted(id);
	expect(await east.modelHash(id)).toBe(await north.modelHash(id));
});
