import { expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { psiSpecOf } from "#node/cli/commands/psi.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";

const members = ["Own", "Harbor", "North", "North"].map((organization, i) => ({
	peer: signingKeyFromSeed(generateIdentitySeed()).peer as string,
	organization,
	self: i === 0,
}));
const all = { members, corruption: 0 };
const two = { members: members.slice(0, 2), corruption: 0 };
const [own, harbor, , north] = members.map(({ peer }) => peer);

it("makes a job of the command's options", () => {
	const spec = psiSpecOf(
		{ delta: 1e-6, data: "patients", with: ["Harbor"], tell: "us", maximumRecords: 50 },
		{ members, corruption: 1 },
	);
	expect(checkAnyJob(spec)).toMatchObject({
		protocol: "ristretto255",
		data: { set: "patients", from: [own, harbor], maximumRecords: 50 },
		results: { to: [own], kind: "records" },
	});
	expect(psiSpecOf({ delta: 1e-6, data: "p", with: [north as string], tell: "them" }, all)).toMatchObject({
		results: { to: [north] },
	});
	expect(psiSpecOf({ delta: 1e-6, data: "p", tell: "both" }, two)).toMatchObject({
		results: { to: [own, harbor] },
	});
	const counted = { delta: 1e-6, data: "p", tell: "both", epsilon: 0.5 } as const;
	expect(checkAnyJob(psiSpecOf({ ...counted, count: true }, two))).toMatchObject({
		results: { kind: "count" },
		privacy: { mechanism: "site_gaussian", epsilon: 0.5, delta: 1e-6 },
	});
	const several = { delta: 1e-6, data: "p", tell: "them", with: [north as string, "Harbor"] } as const;
	expect(checkAnyJob(psiSpecOf(several, all))).toMatchObject({
		protocol: "shares_of_zero",
		data: { from: [own, north, harbor] },
		results: { to: [north, harbor] },
	});
	expect(checkAnyJob(psiSpecOf({ ...several, atLeast: 2 }, all))).toMatchObject({
		protocol: "shares_of_zero",
		results: { atLeast: 2 },
	});
	for (const other of [{ atLeast: 1 }, { atLeast: 4 }, { atLeast: 2, with: ["Harbor"] }])
		expect(() => psiSpecOf({ ...several, ...other }, all)).toThrow("--at-least requires");
	expect(() => psiSpecOf({ ...several, with: ["Harbor", harbor as string] }, all)).toThrow(
		"Name one or more other",
	);
	expect(() => psiSpecOf(counted, two)).toThrow("--epsilon requires --count");
	const summed = { ...counted, sum: "visits" };
	expect(checkAnyJob(psiSpecOf({ ...summed, largest: 20, theirs: true }, two))).toMatchObject({
		protocol: "x25519",
		results: { kind: "sum", value: { of: harbor, column: "visits", largest: 20, steps: 20 } },
	});
	expect(() => psiSpecOf(summed, two)).toThrow("--sum requires --largest");
	const published = { delta: 1e-6, data: "p", published: true, tell: "both" } as const;
	const asked = checkAnyJob(psiSpecOf(published, two)) as never as {
		data: { from: string[]; publishedBy: string };
	};
	expect(asked).toMatchObject({ protocol: "published_set", results: { to: [asked.data.from[0]] } });
	expect(asked.data.publishedBy).toBe(asked.data.from[1]);
	expect(() => psiSpecOf({ ...published, count: true }, two)).toThrow("--published reveals");
	expect(() => psiSpecOf({ ...summed, largest: 20, count: true }, two)).toThrow("either --count or --sum");
	const asking = (name: string) => psiSpecOf({ delta: 1e-6, data: "p", tell: "them", with: [name] }, all);
	expect(() => asking("North")).toThrow(`${north} (North, not connected)`);
	expect(asking(`…${north!.slice(-8)}`)).toMatchObject({ results: { to: [north] } });
	for (const other of [undefined, "Nobody", "Own"])
		expect(() =>
			psiSpecOf({ delta: 1e-6, data: "p", tell: "both", ...(other ? { with: [other] } : {}) }, all),
		).toThrow("Name one or more other organizations with --with: Harbor");
});

it("uses the protocol that --protocol names, and stores multi_party as shares_of_zero", () => {
	const options = { delta: 1e-6, data: "p", tell: "both" } as const;
	expect(psiSpecOf({ ...options, protocol: "ristretto255" }, two).protocol).toBe("ristretto255");
	for (const protocol of ["multi_party", "shares_of_zero"] as const)
		expect(checkAnyJob(psiSpecOf({ ...options, protocol }, two))).toMatchObject({
			protocol: "shares_of_zero",
		});
	expect(() => checkAnyJob(psiSpecOf({ ...options, protocol: "multi_party", count: true }, two))).toThrow(
		"requires x25519",
	);
	expect(() => psiSpecOf({ ...options, protocol: "x25519", published: true }, two)).toThrow(
		"Leave out --protocol",
	);
});

it("gives each side its cohort, and protects the persons of a dataset that has any", () => {
	const options = { delta: 1e-6, data: "p", tell: "both", count: true, epsilon: 1 } as const;
	const spec = checkAnyJob(psiSpecOf({ ...options, where: "age > 50", theirWhere: "stay > 7" }, two, true));
	expect(spec).toMatchObject({
		data: { at: { [own!]: { where: "age > 50" }, [harbor!]: { where: "stay > 7" } } },
		privacy: { unit: "person" },
	});
	expect(psiSpecOf(options, two).data).not.toHaveProperty("at");
	expect(psiSpecOf(options, two).privacy).not.toHaveProperty("unit");
});
