/** A restart in a job that draws rows of each person. Two opened draws would reveal more than one charge covers. */
import { expect, it, onTestFinished, vi } from "vitest";
import { decodeMpcMessage } from "#protocols/mpc/index.ts";
import { mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import { ComputingNodes } from "./computingNodes.ts";

const schema = {
	name: "visits",
	person: "patient",
	label: { kind: "none" },
	features: { scale: "symmetric", columns: { days: { kind: "number", bounds: [0, 100] } } },
};
const csv = `patient,days\n${Array.from({ length: 500 }, (_, row) => `p${row % 100},${row % 97}\n`).join("")}`;
const JOB = JSON.stringify({
	name: "days",
	technique: "secure_mpc",
	protocol: "secret_sharing",
	data: { set: "visits", description: schema },
	program: { name: "mean", column: "days", bounds: [0, 100] },
	privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6, unit: "person", rowsPerPerson: 2 },
});

it("draws again only at the node that restarts, and releases one draw for one charge", {
	tags: ["slow", "extended"],
}, async () => {
	const files = new Array(3).fill({ schema, csv });
	const all = await ComputingNodes.withFiles("visits", files, { techniques: ["secure_mpc"] });
	onTestFinished(() => all.close());
	const draws = vi.spyOn(mpcWorkerTasks, "contribute");
	const { id } = await all.submit(JOB);
	const chargesAt = (place: number) => all.nodes[place]!.budgets.ledger.chargesOf(id, 0);

	// Once the last node has paid for its inputs, its turns are lost.
	const { network } = all.nodes[2]!;
	const send = network.send.bind(network);
	const lossy = vi.spyOn(network, "send").mockImplementation(async (to, channel, packet, options) => {
		const isTurn = channel.startsWith("mpc/") && decodeMpcMessage(packet.body).kind === "turn";
		if (!isTurn || chargesAt(2).length === 0) return send(to, channel, packet, options);
	});
	await vi.waitUntil(() => [0, 1, 2].every((place) => chargesAt(place).length > 0), { timeout: 30_000 });
	await all.restart(2, () => lossy.mockRestore());

	const [answer, ...others] = await all.answersOf(id);
	expect(others).toEqual([answer, answer]);
	const { records } = answer as { records: { value: number; standardError: number } };
	expect(Math.abs(records.value - 600)).toBeLessThan(7 * records.standardError);
	expect(draws).toHaveBeenCalledTimes(4);
	// The draw is charged to the training set and the test set.
	expect([0, 1, 2].map((place) => chargesAt(place).map(({ state }) => state))).toEqual([
		["released", "released"],
		["released", "released"],
		["released", "released"],
	]);
	expect(all.fatal).toEqual([]);
});
