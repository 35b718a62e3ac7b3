import { expect, test } from "vitest";
import { isGrantedByRoot } from "#node/keystore/permissions.ts";

test.each([
	["as Kubernetes mounts it", {}, true],
	["that everybody may read", { mode: 0o644 }, false],
	["that the group may replace", { mode: 0o660 }, false],
	["of another group", { gid: 100 }, false],
	["of another user", { uid: 1000 }, false],
])("a secret %s", (_, change, isGranted) => {
	expect(isGrantedByRoot({ uid: 0, gid: 10_001, mode: 0o440, ...change }, [10_001])).toBe(isGranted);
});
