/** Runs the command line as a real process. */
import { spawn } from "node:child_process";
import { builtProgram } from "#scripts/builtPackage.ts";

export interface Run {
	readonly code: number | null;
	readonly stdout: string;
	readonly stderr: string;
}

export interface Running {
	readonly ended: Promise<Run>;
	/** Resolves when stdout holds `text`; rejects when the process ends without. */
	printed(text: string): Promise<void>;
	/** As `printed`, for stderr. */
	noted(text: string): Promise<void>;
	signal(name: NodeJS.Signals): void;
}

/** Starts `althing` with nothing of the caller's environment that could change what it does. */
export function startCli(
	args: readonly string[],
	options: { env?: Record<string, string>; input?: string; cwd?: string } = {},
): Running {
	const child = spawn(process.execPath, [builtProgram("althing.mjs"), ...args], {
		env: {
			PATH: process.env.PATH ?? "",
			HOME: "/nonexistent",
			ALTHING_SYSTEM_ROOT: "/nonexistent",
			...options.env,
		},
		cwd: options.cwd,
	});
	let stdout = "";
	let stderr = "";
	const waiting: { text: string; read: () => string; resolve: () => void; reject: (error: Error) => void }[] =
		[];
	const wake = () => {
		for (const one of waiting) if (one.read().includes(one.text)) one.resolve();
	};
	const appearsIn = (read: () => string) => (text: string) =>
		new Promise<void>((resolve, reject) => {
			waiting.push({ text, read, resolve, reject });
			wake();
		});
	child.stdout.on("data", (chunk: Buffer) => {
		stdout += chunk.toString("utf8");
		wake();
	});
	child.stderr.on("data", (chunk: Buffer) => {
		stderr += chunk.toString("utf8");
		wake();
	});
	child.stdin.end(options.input ?? "");
	const ended = new Promise<Run>((resolve, reject) => {
		child.on("error", reject);
		child.on("close", (code) => {
			for (const one of waiting) one.reject(new Error(`ended without "${one.text}": ${stdout}${stderr}`));
			resolve({ code, stdout, stderr });
		});
	});
	return {
		ended,
		printed: appearsIn(() => stdout),
		noted: appearsIn(() => stderr),
		signal: (name) => void child.kill(name),
	};
}

export function runCli(
	args: readonly string[],
	options: { env?: Record<string, string>; input?: string; cwd?: string } = {},
): Promise<Run> {
	return startCli(args, options).ended;
}
