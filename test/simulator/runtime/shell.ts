/**
 * Runs a line in the real `sh`, and its `althing` commands in the simulator. The clock stands still while the shell does
 * anything else. A line therefore runs one command at a time, and can neither sleep nor use `&`.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import type { Launched, launch, ShellOptions } from "../../machines.ts";
import { awaitNative } from "./system/scheduler.ts";

/** Passes a command through the files of a folder, and waits for its exit code on descriptor 3. */
export const ALTHING_SCRIPT = `#!/bin/sh
cat > "$SIMULATED_CALL/input"
printf '%s\\0' "$PWD" "$@" > "$SIMULATED_CALL/words"
env -0 > "$SIMULATED_CALL/env"
echo >&3
read -r code <&3
cat "$SIMULATED_CALL/stderr" >&2
cat "$SIMULATED_CALL/stdout"
exit "$code"
`;

/** One command, whose words have only literal characters and quoted variables. */
const PLAIN_COMMAND = /^althing(?: (?:[\w%+,./:=@-]|"\$[A-Z_]+")+)*$/;

let lastTurn: Promise<unknown> = Promise.resolve();

/** Shells take turns, so that their commands start in the same order in every run. */
function takeTurn<Result>(work: () => Promise<Result>): Promise<Result> {
	const turn = lastTurn.then(work);
	lastTurn = Promise.allSettled([turn]);
	return awaitNative(turn);
}

function readCall(folder: string) {
	const read = (name: string) => readFileSync(join(folder, name), "utf8");
	const readList = (name: string) => read(name).split("\0").slice(0, -1);
	const [cwd, ...args] = readList("words");
	const env = Object.fromEntries(readList("env").map((entry) => entry.split(/=(.*)/s, 2)));
	return { args, env, cwd, input: read("input") };
}

function startShell(line: string, { env, cwd, onOutput }: ShellOptions, folder: string) {
	const child = spawn("sh", ["-ec", `exec 2>&1; ${line}`], {
		env: { ...env, SIMULATED_CALL: folder },
		cwd,
		stdio: ["ignore", "pipe", "inherit", "pipe"],
	});
	child.stdout!.setEncoding("utf8").on("data", (text: string) => onOutput("stdout", text));
	const channel = child.stdio[3] as Duplex;
	const ended: Launched["ended"] = once(child, "close").then(([code, signal]) => ({ code, signal }));
	/** Resolves with the shell's end, or with undefined if it calls `althing` first. */
	const awaitCall = () => Promise.race([ended, once(channel, "data").then(() => undefined)]);
	return { channel, awaitCall };
}

/** Starting `sh` and the programs of {@link ALTHING_SCRIPT} costs more than most commands do. */
function runPlainCommand(line: string, options: ShellOptions, launchCommand: typeof launch): Launched {
	const { cwd = process.cwd(), onOutput } = options;
	const defined = Object.entries({ ...options.env, PWD: cwd }).filter(([, value]) => value !== undefined);
	const env = Object.fromEntries(defined) as Record<string, string>;
	const [, ...args] = line
		.split(" ")
		.map((word) => word.replaceAll(/"\$(\w+)"/g, (_, name) => env[name] ?? ""));

	const output = { stdout: "", stderr: "" };
	const command = launchCommand(args, {
		env,
		cwd,
		onOutput(stream, text) {
			output[stream] += text;
		},
	});
	const ended = command.ended.then(({ code }) => {
		onOutput("stdout", output.stderr + output.stdout);
		return { code: code ?? 128, signal: null };
	});
	return { ended, signal: command.signal };
}

/** A signal reaches the line's running command. Its failure then ends the line. */
export function runShell(line: string, options: ShellOptions, launchCommand: typeof launch): Launched {
	if (PLAIN_COMMAND.test(line)) return runPlainCommand(line, options, launchCommand);

	const folder = mkdtempSync(join(tmpdir(), "althing-call-"));
	let command: Launched | undefined;
	let lastSignal: NodeJS.Signals | undefined;

	async function answerCall(): Promise<number> {
		const { args, ...surroundings } = readCall(folder);
		const output = { stdout: "", stderr: "" };
		command = launchCommand(args, {
			...surroundings,
			onOutput(stream, text) {
				output[stream] += text;
			},
		});
		if (lastSignal !== undefined) command.signal(lastSignal);
		const { code } = await command.ended;
		for (const [stream, text] of Object.entries(output)) writeFileSync(join(folder, stream), text);
		return code ?? 128;
	}

	async function serve(): Launched["ended"] {
		let shell!: ReturnType<typeof startShell>;
		let end = await takeTurn(() => {
			shell = startShell(line, options, folder);
			return shell.awaitCall();
		});
		while (end === undefined) {
			const code = await answerCall();
			end = await takeTurn(() => {
				shell.channel.write(`${code}\n`);
				return shell.awaitCall();
			});
		}
		return end;
	}

	return {
		ended: serve().finally(() => rmSync(folder, { recursive: true })),
		signal(name) {
			lastSignal = name;
			return command?.signal(name) ?? true;
		},
	};
}
