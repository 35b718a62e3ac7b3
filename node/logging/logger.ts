/**
 * Structured logging with pino: one JSON object per line on stderr, or human-readable lines on a terminal.
 *
 *     const log = createLogger({ level: "info" });
 *     log.child({ component: "network" }).warn({ peer }, "peer lost");
 *
 * Fields that may hold a secret are redacted at any depth (redaction.ts).
 */
import { type DestinationStream, destination, type Logger, pino } from "pino";
import { isDiskFull } from "../api/diskFull.ts";
import { readable } from "./readable.ts";
import { redact } from "./redaction.ts";

export type { Logger };

export const LOG_LEVELS = ["fatal", "error", "warn", "info", "debug", "trace", "silent"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

function terminal(): DestinationStream {
	return { write: (line) => void process.stderr.write(readable(line)) };
}

/** Drops the lines that do not fit on a full disk, and says how many once it can write again. */
export function openLogStream(descriptor: number): DestinationStream {
	let stream: DestinationStream | undefined;
	let lostLines = 0;

	function open(): DestinationStream {
		return destination({ dest: descriptor, sync: true }).on("error", (error: NodeJS.ErrnoException) => {
			if (error.code === "EPIPE") return;
			if (!isDiskFull(error)) throw error;
			// The stream would keep every later line in memory.
			stream = undefined;
		});
	}

	return {
		write(line) {
			stream ??= open();
			stream.write(lostLines === 0 ? line : describeLoss(lostLines) + line);
			lostLines = stream === undefined ? lostLines + 1 : 0;
		},
	};
}

/** Begins with a line break, because the last line may have been written in part. */
function describeLoss(lostLines: number): string {
	const msg = "log lines were lost, because the disk was full";
	return `\n${JSON.stringify({ level: "warn", time: new Date().toISOString(), lostLines, msg })}\n`;
}

/**
 * Creates the daemon's root logger. Each part uses a `child({ component })` of it.
 * @param options.stream defaults to stderr, written synchronously so that no line is lost in a crash
 */
export function createLogger(options: { level: LogLevel; stream?: DestinationStream }): Logger {
	const log = pino(
		{
			level: options.level,
			base: null,
			timestamp: pino.stdTimeFunctions.isoTime,
			// `redact` serializes errors at any depth.
			serializers: { err: (error: unknown) => error },
			formatters: {
				level: (label) => ({ level: label }),
				log: (fields) => redact(fields),
			},
		},
		options.stream ?? (process.stderr.isTTY ? terminal() : openLogStream(2)),
	);
	// pino does not run formatters on a child's bindings. Children inherit this method.
	const child = log.child;
	log.child = function redactingChild(this: Logger, bindings, childOptions) {
		return Reflect.apply(child, this, [redact(bindings), childOptions]);
	} as Logger["child"];
	return log;
}
