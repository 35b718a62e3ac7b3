/** The one question that is open at a trainer's process, over restarts of the process, the node and its jobs. */
import { afterEach, describe, expect, it, vi } from "vitest";
import { Attachment } from "#node/trainers/attachment.ts";
import { HeldRecords } from "#node/trainers/heldRecords.ts";

const HASH = "ab".repeat(32);

afterEach(() => void vi.useRealTimers());

describe("an attached process", async () => {
	const about = {
		layout: [["w", [3]]] as const,
		base: HASH,
		records: await HeldRecords.of(new Uint32Array(8)),
		clipsLayers: false,
	};
	const message = { facts: { kind: "gradientSum" }, arrays: {} };

	it("is asked the same again when it attaches anew, and answers once", async () => {
		const attachment = new Attachment("ward");
		await expect(attachment.ask(message)).rejects.toMatchObject({ code: "trainer.away" });
		attachment.attach({ session: "first", ...about });
		const answer = attachment.ask(message);
		const asked = await attachment.next("first", 1000);
		attachment.attach({ session: "second", ...about });
		await expect(attachment.next("first", 1000)).rejects.toMatchObject({ code: "trainer.replaced" });
		const again = await attachment.next("second", 1000);
		expect(again?.id).toBe(asked?.id);
		attachment.answer("second", asked!.id, { facts: { steps: 1 }, arrays: {} });
		attachment.answer("second", asked!.id, { facts: { steps: 2 }, arrays: {} });
		expect((await answer).facts).toEqual({ steps: 1 });
		expect(await attachment.next("second", 1)).toBeUndefined();
		expect(attachment.progress("second", asked!.id)).toBe(false);
	});

	it("replaces the jobs that an earlier attachment stated", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about, jobs: ["old"] });
		attachment.attach({ session: "second", ...about, jobs: ["new"] });
		const parameters = vi.fn(() => Promise.reject(new Error("asked")));

		await attachment.finish("old", parameters);
		await expect(attachment.finish("new", parameters)).rejects.toThrow("asked");
	});

	it("is waited for by the latest round of a job, and not taken for there when it has left", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		attachment.left("another");
		expect((await attachment.forRound("job", 0)).session).toBe("first");
		attachment.left("first");
		const earlier = attachment.forRound("job", 0);
		const latest = attachment.forRound("job", 1);
		await expect(earlier).rejects.toMatchObject({ code: "trainer.away" });
		attachment.attach({ session: "second", ...about });
		expect((await latest).session).toBe("second");
		attachment.left("second");
		const stopped = attachment.forRound("job", 2);
		attachment.close();
		await expect(stopped).rejects.toMatchObject({ code: "trainer.away" });
	});

	it("is asked nothing about records that it had before", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		const answer = attachment.ask(message);
		await attachment.next("first", 1000);
		attachment.attach({
			session: "second",
			...about,
			records: await HeldRecords.of(new Uint32Array(8).fill(1)),
		});
		const following = attachment.next("second", 1);
		await expect(answer).rejects.toMatchObject({ code: "trainer.other_records" });
		expect(await following).toBeUndefined();
	});

	it("is asked nothing more of a round that its job has left behind", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		const earlier = attachment.beginRound("job", 0);
		const another = attachment.beginRound("another", 0)(message);
		const late = Promise.allSettled([earlier(message), earlier(message)]);
		const first = await attachment.next("first", 1000);
		expect(first?.message.facts.job).toBe("another");
		const latest = attachment.beginRound("job", 1)(message);
		attachment.answer("first", first!.id, { facts: {}, arrays: {} });
		await another;
		for (const outcome of await late) expect(outcome).toMatchObject({ reason: { code: "trainer.late" } });
		const open = await attachment.next("first", 1000);
		expect(open?.id).toBe(first!.id + 1);
		// The process is at work on this one when its job goes on.
		const dropped = expect(latest).rejects.toMatchObject({ code: "trainer.late" });
		const following = attachment.beginRound("job", 2)(message);
		await dropped;
		expect(attachment.progress("first", open!.id)).toBe(false);
		attachment.answer("first", open!.id, { facts: { steps: 1 }, arrays: {} });
		const asked = await attachment.next("first", 1000);
		attachment.answer("first", asked!.id, { facts: { steps: 2 }, arrays: {} });
		expect((await following).facts).toEqual({ steps: 2 });
	});

	it("answers a round that begins twice both times, and one that comes too late not at all", async () => {
		const attachment = new Attachment("ward");
		const waiting = [attachment.forRound("job", 3), attachment.forRound("job", 3)];
		attachment.attach({ session: "first", ...about });
		await Promise.all(waiting);
		const answers = [3, 3].map((round) => attachment.beginRound("job", round)(message));
		const late = expect(attachment.beginRound("job", 2)(message)).rejects.toMatchObject({
			code: "trainer.late",
		});
		for (const _ of answers) {
			const asked = await attachment.next("first", 1000);
			attachment.answer("first", asked!.id, { facts: {}, arrays: {} });
		}
		await Promise.all([...answers, late]);
	});

	it("is told to attach again by a node that was started anew, and gets the model of its job", async () => {
		const attachment = new Attachment("ward");
		expect(() => attachment.progress("before", 3)).toThrow(
			expect.objectContaining({ code: "trainer.not_attached" }),
		);
		const parameters = async () => Float32Array.of(1, 2, 3);
		const unknown = attachment.finish("of-another-process", parameters);
		const finished = attachment.finish("job", parameters);
		attachment.attach({ session: "again", ...about, jobs: ["job"] });
		await unknown;
		const last = await attachment.next("again", 1000);
		expect(last?.message).toEqual({
			facts: { kind: "finished" },
			arrays: { parameters: await parameters() },
		});
		expect(attachment.answer("again", last!.id, { facts: {}, arrays: {} })).toBe(true);
		await finished;
	});

	it("counts as gone at once where it says that it ends with an error", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		const answer = expect(attachment.ask(message)).rejects.toMatchObject({ code: "trainer.failed" });
		const following = expect(attachment.ask(message)).rejects.toMatchObject({ code: "trainer.away" });
		const asked = await attachment.next("first", 1000);
		attachment.failed("first", asked!.id);
		await answer;
		await following;
	});

	it("counts as gone after a minute without a word, and not while it says that it is at work", async () => {
		vi.useFakeTimers();
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		const answer = expect(attachment.ask(message)).rejects.toMatchObject({ code: "trainer.silent" });
		const waiting = attachment.next("first", 1000);
		const asked = await waiting;
		for (let spoken = 0; spoken < 3; spoken++) {
			await vi.advanceTimersByTimeAsync(50_000);
			expect(attachment.progress("first", asked!.id)).toBe(true);
		}
		await vi.advanceTimersByTimeAsync(60_000);
		await answer;
		expect(attachment.attached).toBeUndefined();
		expect(() => attachment.answer("first", asked!.id, { facts: {}, arrays: {} })).toThrow(
			expect.objectContaining({ code: "trainer.not_attached" }),
		);
	});

	it("is free for the next request once a job is cancelled, even if that job resumes in the same round", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		const cancelled = attachment.beginRound("job", 3)(message);
		const asked = await attachment.next("first", 1000);
		attachment.cancel("other");
		expect(attachment.awaits(asked!.id)).toBe(true);
		attachment.cancel("job");
		await expect(cancelled).rejects.toMatchObject({ code: "trainer.late" });

		const resumed = attachment.beginRound("job", 3)(message);
		const again = await attachment.next("first", 1000);
		expect(attachment.awaits(asked!.id)).toBe(false);
		attachment.answer("first", again!.id, { facts: { steps: 1 }, arrays: {} });
		expect((await resumed).facts).toEqual({ steps: 1 });
	});

	it("is not taken for preempted after it has reported an error from another machine", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about, address: "10.0.0.2" });
		const answer = attachment.ask(message);
		attachment.failed("first", (await attachment.next("first", 1000))!.id);
		await expect(answer).rejects.toMatchObject({ code: "trainer.failed" });
		// Zeros replace the round's other answers too. With `trainer.left`, other participants would see the failure.
		await expect(attachment.ask(message)).rejects.toMatchObject({ code: "trainer.away" });
		attachment.close();
	});

	it("does not take over a request with other adapter settings, also after the first process has ended", async () => {
		const adapter = (alpha: number) => ({ config: { lora_alpha: alpha }, tensors: [], buffers: [] });
		for (const hasEnded of [false, true]) {
			const attachment = new Attachment("ward");
			attachment.attach({ session: "first", ...about, adapter: adapter(8) });
			const answer = attachment.ask(message).catch((error) => error.code);
			const asked = await attachment.next("first", 1000);
			if (hasEnded) attachment.failed("first", asked!.id - 1);
			attachment.attach({ session: "second", ...about, adapter: adapter(16) });
			expect(await attachment.next("second", 1)).toBeUndefined();
			expect(await answer).toBe("trainer.other_records");
		}
	});

	it("is not asked again what it has just answered", async () => {
		const attachment = new Attachment("ward");
		attachment.attach({ session: "first", ...about });
		const answers = [attachment.ask(message), attachment.ask(message)];
		const asked = await attachment.next("first", 1000);
		attachment.answer("first", asked!.id, { facts: {}, arrays: {} });
		const following = await attachment.next("first", 1000);
		expect(following?.id).toBe(asked!.id + 1);
		attachment.answer("first", following!.id, { facts: {}, arrays: {} });
		await Promise.all(answers);
	});
});
