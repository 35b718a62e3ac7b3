import { afterEach, expect, it, vi } from "vitest";
import { BudgetClock } from "#node/budget/budgetClock.ts";
import { pausedRenewalText, warnWhileRenewalIsPaused } from "#node/budget/pausedRenewal.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const STOPPED_MS = Date.parse("2027-03-01T00:00:00Z");

afterEach(() => vi.useRealTimers());

function clockAfter(outageMs: number): BudgetClock {
	vi.useFakeTimers({ now: STOPPED_MS + outageMs });
	return new BudgetClock(STOPPED_MS, Date.now, () => performance.now());
}

it("says nothing after an outage of seven days", () => {
	expect(pausedRenewalText(clockAfter(7 * DAY_MS).read())).toBeUndefined();
});

it("names the date and the command after a longer one", () => {
	expect(pausedRenewalText(clockAfter(7 * DAY_MS + 1).read())).toMatch(
		/7 days past .* If 2027-03-08 is right, run `althing budget clock --confirm`/,
	);
});

it("warns at the start and every hour, until a person confirms", () => {
	const clock = clockAfter(40 * DAY_MS);
	const log = { warn: vi.fn() };
	const stop = warnWhileRenewalIsPaused(() => clock.read(), log);
	expect(log.warn).toHaveBeenCalledExactlyOnceWith(expect.anything(), expect.stringContaining("40 days"));

	vi.advanceTimersByTime(2 * HOUR_MS);
	expect(log.warn).toHaveBeenCalledTimes(3);

	clock.confirm();
	vi.advanceTimersByTime(DAY_MS);
	expect(log.warn).toHaveBeenCalledTimes(3);
	stop();
	expect(vi.getTimerCount()).toBe(0);
});

it("warns when a suspended machine wakes up", () => {
	const clock = clockAfter(0);
	const log = { warn: vi.fn() };
	warnWhileRenewalIsPaused(() => clock.read(), log);

	vi.setSystemTime(STOPPED_MS + 8 * DAY_MS);
	vi.advanceTimersByTime(HOUR_MS);
	expect(log.warn).toHaveBeenCalledOnce();
});
