/** The runtime's own tests. They run in a prepared process, so they assert with `node:assert`. */
import assert from "node:assert/strict";
import { constants, existsSync, readFileSync } from "node:fs";
import { open, statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { createGunzip, gzipSync } from "node:zlib";
import { admit, DEFAULT_CONFIG, type Simulation, type Site, simulate } from "../runtime/index.ts";
import {
	addTables,
	awaitEnd,
	buildCount,
	buildTraining,
	DATASET,
	generateTable,
} from "../runtime/samples.ts";
import type { CASE_NAMES } from "./names.ts";

type Three = [Site, Site, Site];

function allowStudies(): object {
	return { policy: { ...DEFAULT_CONFIG.policy, techniques: ["federated_learning", "query", "study"] } };
}

function withThree(seed: number, script: (simulation: Simulation, ...sites: Three) => Promise<void>) {
	return simulate({ seed, members: 3, hasTables: true }, (simulation) =>
		script(simulation, ...(simulation.sites as Three)),
	);
}

function withMachine(script: (site: Site, path: string) => Promise<void>) {
	return simulate({ seed: 1, members: 0 }, async (simulation) => {
		const site = simulation.addSite();
		await script(site, join(site.disk.folder, "file"));
	});
}

async function submit(site: Site, spec = buildTraining()): Promise<string> {
	return (await site.call("job.submit", { spec: spec as never })).id;
}

async function expectCompleted(simulation: Simulation, job: string, withinMs?: number): Promise<void> {
	for (const site of simulation.sites)
		assert.equal((await awaitEnd(simulation, site, job, withinMs))?.state, "completed", site.name);
}

function train(members: number) {
	return simulate({ seed: members, members }, async (simulation) => {
		await addTables(simulation.sites);
		await expectCompleted(simulation, await submit(simulation.sites[0]!));
	});
}

async function countLinks(site: Site): Promise<number> {
	return (await site.call("node.status", {})).connectedPeers;
}

/** Returns the member that relays each broken link that a site knows of, or undefined if none does. */
async function listRelays(site: Site): Promise<(string | undefined)[]> {
	const { brokenLinks = [] } = await site.call("node.status", {});
	return brokenLinks.map(({ via }) => via?.peer);
}

/** Resolves when a site sends on a channel for the given time. */
function awaitPacket(simulation: Simulation, site: Site, prefix: string, count = 1): Promise<void> {
	return new Promise((resolve) => {
		simulation.tap(({ from, channel }) => {
			if (from === site.name && channel.startsWith(prefix) && --count === 0) resolve();
		});
	});
}

function trainThroughCrash(seed: number) {
	return withThree(seed, async (simulation, first, second) => {
		const job = await submit(first);
		await awaitPacket(simulation, second, "training/", 20);
		second.crash();
		await simulation.sleep(45_000);
		assert.equal(await countLinks(first), 1);
		await second.start();
		await expectCompleted(simulation, job);
		assert.deepEqual(
			second.exits.map(({ exit }) => exit),
			["SIGKILL"],
		);
	});
}

export const CASES: Record<(typeof CASE_NAMES)[number], () => Promise<unknown>> = {
	"a job ends on 2 nodes": () => train(2),
	"a job ends on 3 nodes": () => train(3),
	"a job ends on 7 nodes": () => train(7),

	"a job survives a power cut, and its seed replays": async () => {
		const [first, again, other] = [
			await trainThroughCrash(1),
			await trainThroughCrash(1),
			await trainThroughCrash(2),
		];
		assert.equal(again.digest, first.digest);
		assert.notEqual(other.digest, first.digest);
	},

	"a power cut loses only unsynced writes": async () => {
		const kept: Record<string, string> = {};
		for (const fate of ["lost", "torn", "kept"] as const)
			await withMachine(async (site, path) => {
				await site.run(async () => {
					const file = await open(path, "w+");
					await file.write("synced, ");
					await file.sync();
					await file.write("and not synced");
					const durable = await open(
						`${path}.durable`,
						constants.O_RDWR | constants.O_CREAT | constants.O_DSYNC,
					);
					await durable.write("written with O_DSYNC");
				});
				site.crash(fate);
				kept[fate] = readFileSync(path, "utf8");
				assert.equal(readFileSync(`${path}.durable`, "utf8"), "written with O_DSYNC");
			});
		const { lost = "", torn = "", kept: whole = "" } = kept;
		assert.deepEqual([lost, whole], ["synced, ", "synced, and not synced"]);
		assert(whole.startsWith(torn) && torn.length > lost.length && torn.length < whole.length);
	},

	"a disk fills up, fails and flips a bit": () =>
		withMachine(async ({ disk }, path) => {
			disk.leaveFree(8192);
			await writeFile(path, Buffer.alloc(4096));
			const { bavail, bsize } = await statfs(disk.folder);
			assert.equal(bavail * bsize, 4096);
			await assert.rejects(writeFile(`${path}.2`, Buffer.alloc(4097)), { code: "ENOSPC" });
			assert.equal(disk.freeBytes, 0);

			const offset = disk.flipBit(path);
			assert.equal(readFileSync(path).findIndex(Boolean), offset);
			disk.failingWrites = 1;
			await assert.rejects(writeFile(path, "a"), { code: "EIO" });
			await writeFile(path, "a");
		}),

	"a node that exits on a disk error starts again": () =>
		withThree(1, async (simulation, first, second) => {
			second.disk.failingWrites = Number.POSITIVE_INFINITY;
			const job = await submit(first, buildCount());
			await simulation.until(() => !second.isRunning, 60_000);
			assert.equal(second.exits[0]?.exit, 74);
			await assert.rejects(second.call("node.status", {}), { code: "rpc.not_running" });
			second.disk.failingWrites = 0;
			await second.start();
			await expectCompleted(simulation, job);
		}),

	"links are cut, flap and heal": () =>
		withThree(1, async (simulation, first, second, third) => {
			const { network } = simulation;
			const findState = () => network.findLink(first, second).state;
			await simulation.sleep(1000);
			network.partition([first], [second, third], "refuse");
			assert.deepEqual([await countLinks(first), await countLinks(second)], [0, 1]);
			network.mendAll();
			await simulation.sleep(1000);

			network.cut(first, second, { isOneWay: true });
			network.cut(first, third, { isOneWay: true });
			await simulation.sleep(10_000);
			assert.equal(await countLinks(first), 2);
			await simulation.sleep(21_000);
			assert.equal(await countLinks(first), 0);
			assert.match((await first.cli("doctor")).stdout, /no answer in time/);
			network.mendAll();
			await simulation.sleep(60_000);
			assert.equal(await countLinks(first), 2);

			network.flap(first, second, { downMs: 1000, upMs: 5000, how: "refuse" });
			const states = [findState()];
			for (const pauseMs of [5000, 1500]) states.push(await simulation.sleep(pauseMs).then(findState));
			assert.deepEqual(states, ["down", "open", "down"]);
		}),

	"every kind of job runs over a relayed link": () =>
		simulate({ seed: 1, members: 3, hasTables: true, config: allowStudies }, async (simulation) => {
			const [first, second, third] = simulation.sites as Three;
			simulation.network.cut(first, second, { isOneWay: true });
			const privacy = { mechanism: "distributed_gaussian", epsilon: 0.5, delta: 1e-7 };
			const analyses = [{ kind: "table_one", columns: ["age"] }];
			const study = { name: "study", technique: "study", data: { set: DATASET }, privacy, analyses };
			for (const spec of [buildTraining(), buildCount(), study])
				await expectCompleted(simulation, await submit(first, spec), 600_000);
			for (const site of simulation.sites) assert.deepEqual(await listRelays(site), [third.peer]);
			assert.match((await first.cli("doctor")).stdout, /Site 1 and Site 2 have no direct link/);

			// As the remedy says, doctor restores the link without the wait for the next attempt.
			simulation.network.mendAll();
			await first.cli("doctor");
			await simulation.sleep(5000);
			for (const site of simulation.sites) assert.deepEqual(await listRelays(site), []);
		}),

	"a job names a link that nobody relays, and both remedies work": async () => {
		for (const remedy of ["relay", "repair"]) {
			const config = () => ({ ...DEFAULT_CONFIG, network: { relay: { forward: false } } });
			await simulate({ seed: 1, members: 3, hasTables: true, config }, async (simulation) => {
				const [first, second, third] = simulation.sites as Three;
				const job = await submit(first);
				// Once it has started, this job would complete without the link, with the third member as coordinator.
				await awaitPacket(simulation, second, "agreement");
				simulation.network.cut(first, second);
				await simulation.sleep(120_000);
				for (const site of simulation.sites) {
					const { code, members } = (await site.call("job.status", { job })).now?.cause ?? {};
					assert.deepEqual([code, members?.toSorted()], ["link_broken", [first.peer, second.peer].sort()]);
				}

				if (remedy === "repair") {
					simulation.network.mendAll();
				} else {
					await third.stop();
					third.configure(DEFAULT_CONFIG);
					await third.start();
				}
				await expectCompleted(simulation, job, 300_000);
			});
		}
	},

	"no pair is named while a member is paused, down or returning": () =>
		withThree(2, async (simulation, first, second, third) => {
			async function expectNoPair(seconds: number): Promise<void> {
				for (let passed = 0; passed < seconds; passed += 2) {
					await simulation.sleep(2000);
					for (const site of [first, third]) assert.deepEqual(await listRelays(site), []);
				}
			}
			await expectNoPair(30);
			for (const seconds of [40, 130]) {
				second.pause();
				await expectNoPair(seconds);
				second.resume();
				await expectNoPair(40);
				second.crash();
				await expectNoPair(seconds);
				await second.start();
				await expectNoPair(40);
			}
		}),

	"slow links and slow workers take simulated time": () =>
		withThree(1, async (simulation, first, second, third) => {
			for (const site of simulation.sites) site.contributionMs = 120_000;
			for (const site of [second, third]) simulation.network.slow(first, site, { latencyMs: 700 });
			const job = await submit(first, buildTraining({ rounds: 2 }));
			await awaitPacket(simulation, second, "agreement/");
			const answeredMs = simulation.nowMs;
			assert(answeredMs > 700);
			await expectCompleted(simulation, job);
			assert(simulation.nowMs - answeredMs > 240_000);
		}),

	"unpacking a stream takes no simulated time": () =>
		withMachine(async () => {
			const bytes = Buffer.alloc(1_000_000, "a");
			const startedMs = performance.now();
			const timer = setInterval(() => {}, 1000);
			assert.deepEqual(await buffer(createGunzip().end(gzipSync(bytes))), bytes);
			await assert.rejects(buffer(createGunzip().end("not packed")), { code: "Z_DATA_ERROR" });
			clearInterval(timer);
			assert.equal(performance.now(), startedMs);
		}),

	"a paused node sends nothing, and each has its own clock": () =>
		withThree(1, async (simulation, first, second) => {
			second.clockOffsetMs = 600_000;
			assert.equal(Math.round(((await second.run(async () => Date.now())) - Date.now()) / 1000), 600);

			let sent = 0;
			simulation.tap(({ from }) => {
				if (from === second.name) sent++;
			});
			second.pause();
			await simulation.sleep(120_000);
			assert.deepEqual([sent, await countLinks(first)], [0, 1]);
			second.resume();
			await simulation.sleep(70_000);
			assert(sent > 0);
			assert.equal(await countLinks(first), 2);
		}),

	"a site joins by ticket": () =>
		withThree(1, async (simulation, first) => {
			const newcomer = simulation.addSite();
			await newcomer.initialize(DEFAULT_CONFIG);
			await newcomer.start();
			await admit(simulation, first, newcomer);
			assert(await simulation.until(async () => (await countLinks(newcomer)) === 3, 60_000));
		}),

	"commands back up and restore a member": () =>
		withThree(1, async (simulation, first, second, lost) => {
			const succeed = async (site: Site, ...args: string[]) => {
				const { exit, stdout, stderr } = await site.cli(...args);
				assert.equal(exit, 0, stdout + stderr);
			};
			const [backup, formerPeer] = [join(lost.home, "backup"), lost.peer];
			await succeed(lost, "backup", backup);
			lost.loseDisk();
			await succeed(lost, "restore", backup, "--passphrase-file", lost.passphraseFile);
			await lost.start();
			assert.notEqual(lost.peer, formerPeer);

			const request = await simulation.until(
				async () => (await lost.call("budget.missed", {})).request?.id,
				60_000,
			);
			assert(request !== undefined);
			await simulation.sleep(20_000);
			for (const site of [first, second]) await succeed(site, "federation", "approve", request);
			assert(await simulation.until(async () => (await countLinks(lost)) === 2, 120_000));
		}),

	"althing train runs across the federation": () =>
		withThree(1, async (simulation, first, ...others) => {
			const [own, ...files] = simulation.sites.map((site, index) =>
				site.writeFile("table.csv", generateTable(index, 1500)),
			);
			const output = join(first.home, "model");
			const flags = [
				"--label",
				"ill",
				"--epsilon",
				"2",
				"--model",
				"logistic_regression",
				"--output",
				output,
			];
			const training = first.cli("train", own!, "--federation", "--yes", ...flags);
			for (const [index, site] of others.entries()) {
				const findPending = async () =>
					(await site.call("job.list", {})).jobs.find(({ decision }) => decision === "pending");
				const job = await simulation.until(findPending, 60_000);
				if (job === undefined) assert.fail(JSON.stringify(await training));
				const { exit, stderr } = await site.cli("job", "approve", job.id, "--file", files[index]!);
				assert.equal(exit, 0, stderr);
			}
			const { exit, stderr } = await training;
			assert.equal(exit, 0, stderr);
			assert(existsSync(output));
		}),
};
