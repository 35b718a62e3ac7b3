import { expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { TrainerWait } from "#node/jobs/runs/training/trainerWait.ts";

/** Retries a step that fails once with `code`. */
function failingOnce(code: string, hasTrainer = true) {
	const attached = Promise.withResolvers<void>();
	const waiting = Promise.withResolvers<void>();
	const events: string[] = [];
	const wait = new TrainerWait(() => (hasTrainer ? attached.promise : undefined), {
		onEvent: async ({ kind }) => {
			events.push(kind);
			waiting.resolve();
		},
	});
	const step = vi.fn(async () => "sum").mockRejectedValueOnce(new AlthingError(code, "failed"));
	return { wait, step, events, attach: attached.resolve, waiting: waiting.promise, result: wait.retry(step) };
}

it.each(["trainer.away", "trainer.changed", "data.changed"])(
	"waits for the trainer after %s",
	async (code) => {
		const { step, events, attach, waiting, result } = failingOnce(code);
		await waiting;
		await new Promise(setImmediate);
		expect(step).toHaveBeenCalledOnce();
		attach();
		expect(await result).toBe("sum");
		expect(events).toEqual(["withdrawn", "continues"]);
	},
);

it("tries again at once after a lost answer", async () => {
	expect(await failingOnce("trainer.no_answer").result).toBe("sum");
});

it("ends the wait when the run stops", async () => {
	const { wait, waiting, result } = failingOnce("trainer.away");
	await waiting;
	wait.stop();
	expect(await result).toBeUndefined();
});

it("repeats neither a failed clipping test nor a step without a trainer", async () => {
	await expect(failingOnce("trainer.not_clipped").result).rejects.toThrow("failed");
	await expect(failingOnce("data.changed", false).result).rejects.toThrow("failed");
});
