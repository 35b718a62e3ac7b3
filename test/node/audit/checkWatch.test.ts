import { afterEach, expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { CheckWatch, type OnProgress } from "#node/audit/checkWatch.ts";

const { signal } = new AbortController();
afterEach(() => void vi.restoreAllMocks());

it("logs and shows a failure until the check runs again", async () => {
	const log = { warn: vi.fn() };
	const watch = new CheckWatch(log);
	const failing = () => Promise.reject(new AlthingError("data.unreadable", "a path"));
	await expect(watch.run("datasets", failing, signal)).rejects.toThrow("a path");
	expect(log.warn).toHaveBeenCalledOnce();
	expect(watch.doctorChecks()).toMatchObject([
		{
			state: "warning",
			detail: expect.stringMatching(
				/^the observation of the datasets could not run since .*Z \(data.unreadable\)$/,
			),
		},
	]);

	await watch.run("datasets", async () => {}, signal);
	expect(watch.doctorChecks()).toEqual([]);
});

it("calls a run behind after 15 minutes without progress", () => {
	const now = vi.spyOn(performance, "now").mockReturnValue(0);
	const watch = new CheckWatch({ warn() {} });
	let advance: OnProgress = () => {};
	void watch.run(
		"ledger",
		(onProgress) =>
			new Promise(() => {
				advance = onProgress;
			}),
		signal,
	);

	now.mockReturnValue(15 * 60_000 - 1);
	expect(watch.list()[0]?.state).toBe("running");
	now.mockReturnValue(15 * 60_000);
	expect(watch.list()[0]).toMatchObject({ state: "behind", problem: expect.stringContaining("15 minutes") });
	advance(1, 2);
	expect(watch.list()[0]).toEqual({ name: "ledger", state: "running", progress: { done: 1, total: 2 } });
});
