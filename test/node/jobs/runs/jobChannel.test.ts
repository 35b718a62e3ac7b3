/** What a job's protocol says goes out once, however often it is asked for again. */
import { expect, it } from "vitest";
import { JobChannel } from "#node/jobs/runs/jobChannel.ts";
import type { Packet } from "#node/network/port.ts";

it("sends a payload that is on its way no second time, and again when it is asked for later", async () => {
	const sent: { to: string; packet: Packet; arrive: () => void }[] = [];
	const blob = new Uint8Array(9);
	const say = (to: string, message: string) => () => ({ send: [{ to, message, blob }] });
	const channel = new JobChannel(
		{} as never,
		{
			network: {
				send: (to: string, _: string, packet: Packet) =>
					new Promise<void>((arrive) => sent.push({ to, packet, arrive })),
			},
			log: { debug: () => {} },
			nowMs: () => 0,
			attendedMs: () => 0,
		} as never,
		{
			name: "mpc/job",
			encode: (message: string) => new TextEncoder().encode(message),
			decode: () => "",
			execute: async () => undefined,
			onOutput: () => {},
		} as never,
	);
	const said = async (to: string, message: string) => {
		channel.step(say(to, message) as never);
		await new Promise(setImmediate);
		return sent.map((one) => `${one.to} ${new TextDecoder().decode(one.packet.body)}`);
	};
	expect(await said("b", "turn 1")).toEqual(["b turn 1"]);
	expect(await said("b", "turn 1")).toEqual(["b turn 1"]);
	// Others want it, too, and another message may bring the same bytes.
	expect(await said("c", "turn 1")).toEqual(["b turn 1", "c turn 1"]);
	expect(await said("b", "turn 2")).toHaveLength(3);
	const idle = new Uint8Array(9);
	channel.release([blob, idle]);
	expect([blob.length, idle.length]).toEqual([9, 0]);
	for (const { arrive } of sent) arrive();
	await new Promise(setImmediate);
	expect(await said("b", "turn 1")).toHaveLength(4);
	await channel.stop();
});

it("writes the records of a step in their order, though the first waits for its bytes", async () => {
	const written: number[] = [];
	const done = Promise.withResolvers<void>();
	const node = {
		blobs: { put: () => new Promise(setImmediate) },
		journal: { append: async (_: string, record: Uint8Array) => written.push(...record) },
		nowMs: () => 0,
		attendedMs: () => 0,
		onFailed: done.reject,
	};
	const channel = new JobChannel(
		{} as never,
		node as never,
		{ name: "job", onOutput: done.resolve } as never,
	);
	const persist = [{ record: Uint8Array.of(1), blob: Uint8Array.of(0) }, { record: Uint8Array.of(2) }];
	channel.step(() => ({ persist, output: ["done"] }));
	await done.promise;
	expect(written).toEqual([1, 2]);
});
