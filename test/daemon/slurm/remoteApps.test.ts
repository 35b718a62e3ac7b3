/** A Flower app and a FLARE script on another machine, which has only its credentials and a copy of the code. */
import { cp, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { Fleet } from "../fleet.ts";
import { addWhenAttached, ROOT, useFlower, writeDigits } from "../flower/flowerProcesses.ts";
import { RoutedNetwork, reasonToSkip } from "../routedNetwork.ts";

const TEST_MS = 300_000;
const ROUNDS = 3;
const { packages, canRun } = useFlower(process.env.ALTHING_FLOWER_PACKAGES, "sklearn");
const APPS = [
	{
		name: "flower",
		folder: join(ROOT, "examples/flower-sklearn"),
		command: `-m althing_node.flower flower flower --node-config "data-path='digits.csv'"`,
	},
	{
		name: "flare",
		folder: join(ROOT, "test/daemon/flare/tests/arrays"),
		command: "-m althing_node.flare flare flare/client.py --model model:zeros --site-name site-1",
	},
];

describe.skipIf(!canRun || reasonToSkip() !== undefined)(
	"an app on another machine",
	{ timeout: TEST_MS },
	() => {
		let network: RoutedNetwork;
		let fleet: Fleet;
		let home: string;

		beforeAll(async () => {
			network = new RoutedNetwork(["nodes", "gpu"]);
			await network.wire();
			fleet = await Fleet.start(3, () => ({
				launcher: network.launcherFor("nodes"),
				trainers: { listen: { host: network.addressOf("nodes"), port: 0 } },
			}));
			await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
			await network.run("gpu", `mount -t tmpfs hidden ${fleet.base}`);
			home = join(network.directory, "gpu");
			await writeDigits(home, 2);
		}, TEST_MS);

		afterAll(async () => {
			await fleet?.end();
			await network?.remove();
		});

		it("gets no credentials inside its folder, whose code other members get", async () => {
			const node = fleet.node(0);
			await node.call("trainer.add", { name: "ward", folder: home });
			const althing = `${process.execPath} ${builtProgram("althing.mjs")} --data-dir ${node.directory}`;
			const granting = network.run(
				"nodes",
				`${althing} trainer grant ward --dataset wards --output ${home}/secret`,
			);
			await expect(granting).rejects.toThrow("Choose another --output");
			expect((await node.call("trainer.show", { name: "ward" })).remote).toBeUndefined();
		});

		it.for(APPS)("is tried, and trains a job that was submitted while it was away: $name", async (app) => {
			const { name, folder, command } = app;
			await cp(folder, join(home, name), { recursive: true });
			for (const [place, node] of fleet.nodes.entries()) {
				await node.call("trainer.add", { name, folder });
				const { credentials } = await node.call("trainer.grant", { name, dataset: name });
				await writeFile(join(home, `${place}.credentials`), JSON.stringify(credentials), { mode: 0o600 });
			}
			const start = (place: number) =>
				network.start("gpu", `exec python3 ${command}`, {
					ALTHING_TRAINER_CREDENTIALS: `${place}.credentials`,
					ALTHING_TRAINER_FOLDER: name,
					HOME: home,
					PYTHONPATH: packages.join(delimiter),
					OMP_NUM_THREADS: "1",
					FLWR_TELEMETRY_ENABLED: "0",
					TARGET: "0",
				});

			const first = start(0);
			const partners = [start(1), start(2)];
			const failure = first.ended.then(({ stderr }) => Promise.reject(new Error(stderr)));
			await addWhenAttached(fleet, name, failure);
			const node = fleet.node(0);
			await node.call("trainer.trial", { name });
			await first.untilPrinted("The trial round has ended");
			const isAttached = async () => (await node.call("trainer.show", { name })).attached;
			await Promise.race([failure, expect.poll(isAttached, { timeout: TEST_MS, interval: 500 }).toBe(true)]);
			await first.kill();
			await expect.poll(isAttached, { timeout: TEST_MS }).toBe(false);

			const model = { kind: "trainer", name };
			const spec = {
				name,
				data: { set: name },
				model,
				training: { rounds: ROUNDS },
				privacy: { mechanism: "none" },
			};
			const { id } = await node.call("job.submit", { spec });
			await approveFromInbox(fleet.nodes.slice(1), id);
			for (const { code, stderr } of await Promise.all([start(0), ...partners].map(({ ended }) => ended)))
				expect(code, stderr).toBe(0);
			const { history } = await node.untilCompleted(id);
			expect(history.map(({ survivors }) => survivors.length)).toEqual(new Array(ROUNDS).fill(3));
		});
	},
);
