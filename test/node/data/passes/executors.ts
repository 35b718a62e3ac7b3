import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { afterAll } from "vitest";
import type { MapExecutor } from "#node/data/streaming/mapExecutor.ts";
import { runMapTask } from "#node/data/streaming/mapTasks.ts";
import type { MapTask } from "#node/data/streaming/streamTasks.ts";

export const { signal } = new AbortController();

/** Runs tasks in this thread as a cluster might: serialized, the last one first, and each answered twice. */
export function unruly(minTasks: number): MapExecutor & { readonly seen: MapTask[] } {
	const seen: MapTask[] = [];
	return {
		minTasks,
		seen,
		async map(tasks, onAnswer, ended) {
			seen.push(...structuredClone(tasks));
			for (const [index, task] of [...tasks.entries()].reverse()) {
				const bytes = serialize(await runMapTask(deserialize(serialize(task)), ended));
				for (const copy of [Buffer.from(bytes), bytes]) onAnswer(index, deserialize(copy));
			}
		},
	};
}

/** Returns a function that writes groups of CSV lines as a folder, and as one file. */
export function tableWriter() {
	const root = mkdtempSync(join(tmpdir(), "althing-passes-"));
	afterAll(() => rmSync(root, { recursive: true }));
	let tables = 0;
	return (header: string, files: readonly (readonly string[])[]) => {
		const path = join(root, String(tables++));
		const write = (to: string, lines: readonly string[]) =>
			writeFileSync(to, [header, ...lines, ""].join("\n"));
		mkdirSync(path);
		for (const [i, lines] of files.entries()) write(join(path, `${i}.csv`), lines);
		write(`${path}.csv`, files.flat());
		return { folder: { kind: "file", path }, file: { kind: "file", path: `${path}.csv` } } as const;
	};
}

export function lines(length: number, line: (i: number) => string): string[] {
	return Array.from({ length }, (_, i) => line(i));
}
