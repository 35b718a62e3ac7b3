/** The code in another party's `end` message is unverified, so it must not decide what this node does. */
import { expect, it, onTestFinished, vi } from "vitest";
import { encodeMpcMessage } from "#protocols/mpc/index.ts";
import { ComputingNodes } from "../runs/computingNodes.ts";

const schema = {
	name: "visits",
	label: { kind: "none" },
	features: { scale: "symmetric", columns: { days: { kind: "number", bounds: [0, 100] } } },
};
const csv = `days\n${Array.from({ length: 500 }, (_, row) => `${row % 97}\n`).join("")}`;
const JOB = JSON.stringify({
	name: "days",
	technique: "secure_mpc",
	protocol: "secret_sharing",
	data: { set: "visits", description: schema },
	program: { name: "mean", column: "days", bounds: [0, 100] },
	privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6 },
});

it.each(["store.write_failed", ""])(
	"a party's end with the code %j fails only the job",
	async (code) => {
		const files = new Array(3).fill({ schema, csv });
		const all = await ComputingNodes.withFiles("visits", files, { techniques: ["secure_mpc"] });
		onTestFinished(() => all.close());
		const { network } = all.nodes[2]!;
		const send = network.send.bind(network);
		const end = { body: encodeMpcMessage({ kind: "end", code, reason: "my disk is full" }) };
		vi.spyOn(network, "send").mockImplementation((to, channel, packet, options) =>
			send(to, channel, channel.startsWith("mpc/") ? end : packet, options),
		);

		const { id: job } = await all.submit(JOB);
		const { jobs, store } = all.nodes[0]!;
		await vi.waitUntil(() => jobs.find(job).paused, { timeout: 30_000 });
		await jobs.find(job).settled();
		expect(all.fatal.map(String)).toEqual([]);
		expect(await store.audit.latest(9, { job, types: ["job.ended"] })).toHaveLength(1);
	},
	60_000,
);
