/** A member's data directory is a small tmpfs, which another program fills. Each test continues from the one before it. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
	appendFileSync,
	closeSync,
	mkdtempSync,
	openSync,
	readFileSync,
	rmSync,
	truncateSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { isDiskFull } from "../../node/api/diskFull.ts";
import { openLogStream } from "../../node/logging/logger.ts";
import { runCli } from "../node/cli/cli.ts";
import { digitsJob, Fleet, FleetNode } from "./fleet.ts";

const SLOW = { timeout: 240_000 };
const PATIENTLY = { timeout: 120_000, interval: 200 };
const UNSHARE = ["--map-root-user", "--mount", "sh", "-c"];
const canMount = spawnSync("unshare", [...UNSHARE, `mount -t tmpfs none ${tmpdir()}`]).status === 0;

describe.skipIf(!canMount)("a node on a full disk", () => {
	let mountPoint: string;
	let holder: ChildProcess;
	/** The tmpfs, as seen from outside its mount namespace. */
	let disk: string;
	let fleet: Fleet;
	let small: FleetNode;
	let filling: NodeJS.Timeout | undefined;
	let ended: string;
	let paused: string;

	const althing = (...args: string[]) => runCli(["--data-dir", small.directory, ...args]);

	/** Takes every free byte, also those that are freed later. */
	function startFilling(): void {
		function fill(): void {
			try {
				for (;;) appendFileSync(join(disk, "filler"), Buffer.alloc(2 ** 20));
			} catch (error) {
				if (!isDiskFull(error)) throw error;
			}
		}
		fill();
		filling = setInterval(fill, 50);
	}

	function removeFiller(): void {
		clearInterval(filling);
		rmSync(join(disk, "filler"), { force: true });
	}

	beforeAll(async () => {
		mountPoint = mkdtempSync(join(tmpdir(), "althing-tmpfs-"));
		holder = spawn("unshare", [...UNSHARE, `mount -t tmpfs -o size=32m none ${mountPoint} && echo && cat`]);
		await once(holder.stdout!, "data");
		disk = `/proc/${holder.pid}/root${mountPoint}`;

		fleet = await Fleet.start(2);
		small = await FleetNode.prepare(disk, "small");
		await small.start();
		const all = [...fleet.nodes, small];
		await fleet.found({}, all);
		await fleet.addDigits(all);
		({ id: ended } = await small.call("job.submit", { spec: digitsJob({ rounds: 2, epsilon: 1 }) }));
		await small.untilCompleted(ended);
	}, SLOW.timeout);

	afterAll(async () => {
		clearInterval(filling);
		await small?.kill();
		await fleet?.end();
		holder.kill();
		rmSync(mountPoint, { recursive: true });
	}, SLOW.timeout);

	async function expectPaused(): Promise<void> {
		const cause = { code: "disk_full", members: [small.peer] };
		const wanted = { state: "waiting", now: { cause } };
		await vi.waitFor(
			async () => expect(await small.call("job.status", { job: paused })).toMatchObject(wanted),
			PATIENTLY,
		);
		expect((await althing("status")).stdout).toContain("The disk is full");
		const { checks } = await small.call("node.doctor", {});
		expect(checks.find(({ name }) => name === "disk")).toMatchObject({
			state: "failed",
			detail: expect.stringContaining("jobs are paused"),
		});
	}

	it("pauses its job", SLOW, async () => {
		({ id: paused } = await small.call("job.submit", { spec: digitsJob({ rounds: 30, epsilon: 1 }) }));
		await small.untilEvent("job.round", ({ job }) => job === paused);
		startFilling();
		await expectPaused();
	});

	it("starts again after a shutdown and after three kills, without halting the job", SLOW, async () => {
		expect((await small.stop()).code).toBe(0);
		await small.start();
		for (let kills = 0; kills < 3; kills++) {
			await small.kill();
			await small.start();
		}
		await expectPaused();
	});

	it("still answers when its journal waits for space", SLOW, async () => {
		truncateSync(join(small.directory, "disk.reserve"), 2 * 2 ** 20);
		clearInterval(filling);
		startFilling();

		// Each call is logged, and the first whose entry does not fit stays unanswered for now.
		const codes: string[] = [];
		await vi.waitFor(() => {
			small.call("job.resume", { job: paused }).catch(({ code }) => codes.push(code));
			expect(codes).toContain("store.disk_full");
		}, PATIENTLY);
		await expectPaused();
		expect((await althing("disk", "show")).code).toBe(0);
	});

	it("removes the ended job's data, and not the paused job's", SLOW, async () => {
		const freed = await althing("--json", "disk", "free", "--older-than", "0", "--yes");
		expect(JSON.parse(freed.stdout).jobs).toMatchObject([{ id: ended }]);
	});

	it("finishes the job with the others' model once there is space", SLOW, async () => {
		removeFiller();
		for (const node of [small, ...fleet.nodes]) await node.untilCompleted(paused, 180_000);
		expect(await small.modelHash(paused)).toBe(await fleet.node(0).modelHash(paused));
		expect(await small.call("node.status", {})).not.toHaveProperty("diskFull");
		expect(await althing("budget", "audit")).toMatchObject({ code: 0 });
	});

	it("drops and counts the log lines that do not fit", async () => {
		await small.stop();
		const path = join(disk, "node.log");
		const descriptor = openSync(path, "a");
		const log = openLogStream(descriptor);
		startFilling();
		for (const line of ["one\n", "two\n"]) log.write(line);
		removeFiller();
		log.write("three\n");
		closeSync(descriptor);
		expect(readFileSync(path, "utf8")).toMatch(/^\n\{.*"lostLines":2.*\}\nthree\n$/);
	});
});
