import { expect, test } from "vitest";
import { ReplyQuota } from "../../protocols/replyQuota.ts";

test("a quota is renewed one period after its first reply, however many requests it refused", () => {
	const quota = new ReplyQuota(2, 100);
	const answered = [10, 50, 51, 109, 110, 111, 112].filter((nowMs) => quota.take("a", "sum", nowMs));
	expect(answered).toEqual([10, 50, 110, 111]);
});

test("each peer has its own quota and period for each item", () => {
	const quota = new ReplyQuota(1, 100);
	expect([quota.take("a", 0, 0), quota.take("a", 1, 50), quota.take("b", 0, 50)]).toEqual([true, true, true]);
	expect([quota.take("a", 0, 100), quota.take("a", 1, 100), quota.take("b", 0, 100)]).toEqual([
		true,
		false,
		false,
	]);
});
