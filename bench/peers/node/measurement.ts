/** The protocol between the sandboxed scripts in this folder and the benchmark that runs them. */
import { networkInterfaces } from "node:os";
import { AlthingError } from "#crypto/error.ts";
import type { Bench, OptionValue } from "../../bench.ts";
import { DEVICE } from "../links.ts";

/** @throws AlthingError `bench.no_sandbox` */
export function readSetting<Setting>(): Setting {
	const text = process.env.BENCH_SETTING;
	const devices = Object.keys(networkInterfaces()).filter((name) => name !== DEVICE);
	if (text !== undefined && devices.join() === "lo") return JSON.parse(text);
	throw new AlthingError(
		"bench.no_sandbox",
		"This runs only in a loopback-only network namespace. Use: npm run bench -- peers",
	);
}

export function say(event: "result" | "idle" | "round", facts: object): void {
	console.log(JSON.stringify({ event, ...facts }));
}

export function defaultsOf<Options extends Readonly<Record<string, OptionValue>>>({
	options,
}: Bench<Options>): Options {
	return Object.fromEntries(Object.entries(options).map(([key, option]) => [key, option.default])) as Options;
}
