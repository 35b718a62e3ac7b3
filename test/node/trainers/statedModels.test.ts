import { setImmediate as settled } from "node:timers/promises";
import { expect, it } from "vitest";
import { epochNotice } from "#node/trainers/epochNotice.ts";
import { type Asker, StartQueue } from "#node/trainers/startQueue.ts";
import { StatedModels } from "#node/trainers/statedModels.ts";
import { flowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";

const { flower: CONFIGS, ...TRAINER } = flowerJob().model as {
	flower: object;
	layout: unknown;
	base: string;
};
const VERSION = { name: "app", code: "ab".repeat(32) };
const PROPOSAL = { member: "peer" as never, isWanted: () => true };

function modelsWith(inspect: unknown, paths: string[] = []): StatedModels {
	const versions = { approved: async () => ({ files: paths.map((path) => ({ path, text: "" })) }) };
	return new StatedModels(
		{} as never,
		{} as never,
		{ inspect, versions, recordsStamp: async () => "" } as never,
	);
}

it("joins a member's start only once it has begun", async () => {
	const queue = new StartQueue();
	const started: unknown[] = [];
	const models = modelsWith((version: { arguments: object }, _: unknown, __: unknown, asker: Asker) =>
		queue.run(asker.member, new AbortController().signal, () => {
			asker.onTurn?.();
			started.push(version.arguments);
			return new Promise(() => {});
		}),
	);
	for (const seed of [1, 2, 3])
		void models.requireFit({ ...VERSION, arguments: { seed } }, flowerJob(), "", PROPOSAL);
	await settled();
	for (const seed of [2, 3]) void models.bundled({ ...VERSION, arguments: { seed } });
	await settled();
	expect(started).toEqual([{ seed: 1 }, { seed: 2 }, { seed: 3 }]);
});

it("refuses a Flower configuration that gets around declared arguments", async () => {
	const attached = { ...TRAINER, flower: { configs: CONFIGS }, records: { content: "" } };
	const source = { brought: () => ({ attached }), parametersOf: () => new Float32Array(3) };
	const inspect = async (_: unknown, read: (...given: unknown[]) => unknown) => read(attached, source);
	const other = flowerJob({ model: { ...TRAINER, flower: { ...CONFIGS, trainConfig: { lr: 999 } } } });

	const declaring = modelsWith(inspect, ["althing.yaml"]);
	await declaring.requireFit(VERSION, flowerJob(), "", PROPOSAL);
	await expect(declaring.requireFit(VERSION, other, "", PROPOSAL)).rejects.toThrow("model.arguments");
	await modelsWith(inspect).requireFit(VERSION, other, "", PROPOSAL);
});

it.each([
	[{ training: { algorithm: "fedavg", rounds: 1 } }, "runs the trainer's `epoch=` loop"],
	[{ training: { algorithm: "fednova", rounds: 1 } }, "does not train the global model"],
	[{ training: { algorithm: "fedavg", rounds: 1, localMomentum: 0.5 } }, "training.localMomentum"],
	[{ training: {}, privacy: { epsilon: 1 }, robustness: undefined }, "DP-SGD"],
])("says what %j does with an epoch= loop", (sections, notice) => {
	expect(epochNotice(flowerJob({ model: TRAINER, ...sections }))).toContain(notice);
});
