/** Runs the command line as a process, which is simulated in test/simulated. */
import { launch, waitFor } from "#test/machines.ts";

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

interface Options {
	readonly env?: Record<string, string>;
	readonly input?: string;
	readonly cwd?: string;
}

/** Starts `althing` with nothing of the caller's environment that could change what it does. */
export function startCli(args: readonly string[], options: Options = {}): Running {
	const output = { stdout: "", stderr: "" };
	const looks: (() => void)[] = [];
	const env = { PATH: process.env.PATH ?? "", HOME: "/nonexistent", ALTHING_SYSTEM_ROOT: "/nonexistent" };
	const command = launch(args, {
		...options,
		env: { ...env, ...options.env },
		onOutput(stream, text) {
			output[stream] += text;
			for (const look of looks) look();
		},
	});
	const ended = command.ended.then(({ code }) => ({ code, ...output }));

	function awaitText(stream: keyof typeof output, text: string): Promise<void> {
		const { promise, resolve, reject } = Promise.withResolvers<void>();
		const look = () => output[stream].includes(text) && resolve();
		looks.push(look);
		look();
		ended.then(
			({ stdout, stderr }) => reject(new Error(`ended without "${text}": ${stdout}${stderr}`)),
			reject,
		);
		return waitFor(promise);
	}
	return {
		get ended() {
			return waitFor(ended);
		},
		printed: (text) => awaitText("stdout", text),
		noted: (text) => awaitText("stderr", text),
		signal: (name) => void command.signal(name),
	};
}

export function runCli(args: readonly string[], options: Options = {}): Promise<Run> {
	return startCli(args, options).ended;
}
