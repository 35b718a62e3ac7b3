/**
 * Measures the CPU seconds of both sides of the `psi` benchmark's intersection, with psi.js if its folder is
 * given and with Althing otherwise.
 */
import assert from "node:assert/strict";
import { curveRow, openMinedRow } from "../../computing/psi.ts";
import { readSetting, say } from "./measurement.ts";

const { keys, openmined } = readSetting<{ keys: number; openmined?: string }>();
const row = openmined === undefined ? await curveRow(keys, "x25519") : await openMinedRow(openmined, keys);
assert.equal(row.common, keys / 2);
const forMillion = Number(row["CPU s for a million, both sides"] ?? 2 * Number(row["CPU s for a million"]));
say("result", { seconds: (forMillion * keys) / 1e6 });
