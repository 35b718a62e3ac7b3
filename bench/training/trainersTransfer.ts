/** Measures sending parameters to a trainer process and receiving a sum, over the trainer socket. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openStore } from "../../node/store/index.ts";
import { Approvals } from "../../node/trainers/approvals.ts";
import { Attachments } from "../../node/trainers/attachments.ts";
import { TRAINER_SOCKET, TrainerServer } from "../../node/trainers/trainerServer.ts";

const NAME = "transfer";
const ATTACH_MS = 120_000;
const WARM_UP = 2;
const ROUNDS = 11;

/**
 * @param command starts a process that attaches to the data directory in its last argument, for a trainer of
 *   this name
 * @returns the milliseconds of each round, the CPU milliseconds of both processes per round, and the number
 *   of parameters transferred
 */
export async function measureTransfer(
	[program, ...args]: readonly [string, ...string[]],
	env: NodeJS.ProcessEnv,
): Promise<{ readonly parameters: number; readonly wallMs: number[]; readonly cpuMs: number }> {
	const directory = await mkdtemp(join(tmpdir(), "althing-transfer-"));
	const store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	const log = { warn: () => {} } as never;
	const approvals = await Approvals.open({ store, directory, log });
	const attachments = new Attachments(approvals, directory, log);
	const server = new TrainerServer(join(directory, TRAINER_SOCKET), attachments, 2 ** 32);
	await server.start();
	const folder = join(directory, "code");
	await mkdir(folder);
	await writeFile(join(folder, "model.py"), "");
	await approvals.add({ name: NAME, folder });
	const trainer = spawn(program, [...args, directory], { env, stdio: ["ignore", "ignore", "inherit"] });
	try {
		const attached = await attachments.of(NAME).within(ATTACH_MS);
		if (attached === undefined) throw new Error(`${program} did not attach within ${ATTACH_MS / 1000} s`);
		const parameters = Float32Array.from(attachments.parametersOf(NAME, attached));
		const wallMs: number[] = [];
		let cpuBefore = 0;
		for (let round = 0; round < WARM_UP + ROUNDS; round++) {
			if (round === WARM_UP) cpuBefore = await cpuMsWith(trainer.pid);
			const before = performance.now();
			const arrays = { parameters, records: new Uint32Array() };
			const answer = await attachments.of(NAME).ask({ facts: { kind: "gradientSum" }, arrays });
			if (answer.arrays.values?.length !== parameters.length) throw new Error("the sum has another length");
			if (round >= WARM_UP) wallMs.push(performance.now() - before);
		}
		const cpuMs = ((await cpuMsWith(trainer.pid)) - cpuBefore) / ROUNDS;
		return { parameters: parameters.length, wallMs, cpuMs };
	} finally {
		const ended = once(trainer, "exit");
		if (trainer.kill()) await ended;
		attachments.close();
		await server.stop();
		await store.close();
		await rm(directory, { recursive: true });
	}
}

/**
 * Returns the CPU milliseconds used so far by this process and another one, or NaN if the system does not
 * report them (Linux does).
 */
async function cpuMsWith(pid: number | undefined): Promise<number> {
	const { user, system } = process.cpuUsage();
	const stat = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => "");
	// proc(5): utime and stime are fields 14 and 15, in hundredths of a second; the name before them may have spaces.
	const [ticks = Number.NaN, ofSystem = Number.NaN] = stat
		.slice(stat.lastIndexOf(")"))
		.split(" ")
		.slice(12, 14)
		.map(Number);
	return (user + system) / 1000 + 10 * (ticks + ofSystem);
}
