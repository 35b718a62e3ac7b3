/**
 * Generates examples/notes-lora/notes.csv: synthetic triage notes, assembled at random. Routine notes also
 * mention serious symptoms, as absent, so that single words do not separate the classes.
 *
 * Usage: `node scripts/triage-notes.ts`
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandomForTests } from "../src/data/testnetPartition.ts";

const NOTES = 1500;
const URGENT_SHARE = 0.4;
const FILE = join(import.meta.dirname, "../examples/notes-lora/notes.csv");

const random = seededRandomForTests(7);
const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)]!;

const WHO = [
	"Patient",
	"Woman",
	"Man",
	"Retired teacher",
	"Construction worker",
	"Student",
	"Nurse from our own ward",
];
const BROUGHT = [
	"walked in",
	"was brought by a neighbour",
	"came by bus",
	"was sent by the family doctor",
	"called ahead",
];

const URGENT = [
	"crushing chest pain that spreads to the left arm",
	"sudden weakness of one side, and speech that nobody understands",
	"short of breath at rest, lips turning blue",
	"vomits blood since this morning",
	"worst headache ever, began within seconds, stiff neck",
	"swollen tongue minutes after a wasp sting",
	"high fever, confused, blood pressure falls",
	"fainted twice today, pulse of 35",
	"a calf twice as thick as the other, and now it hurts to breathe",
	"took a whole box of sleeping pills an hour ago",
];
const ROUTINE = [
	"twisted an ankle on the stairs, can walk",
	"needs a new prescription for blood pressure pills",
	"a cough that has been getting better for two weeks",
	"itching rash on both hands since changing soap",
	"back pain after moving house, no numb legs",
	"wants results of last month's blood test",
	"sore throat, drinks and eats well",
	"a tick bite without redness",
	"chest hurts only where the rib is pressed, after a fall last week",
	"headache like every spring, gone with one tablet",
];
const SIGNS = [
	"chest pain",
	"fever",
	"shortness of breath",
	"weakness",
	"vomiting blood",
	"fainting",
	"confusion",
];
const HISTORY = [
	"Diabetes, well controlled.",
	"No earlier illnesses.",
	"Heart attack four years ago.",
	"Takes blood thinners.",
	"Asthma as a child.",
	"Smoker.",
	"Pregnant, fifth month.",
];

function note(isUrgent: boolean): string {
	const complaint = pick(isUrgent ? URGENT : ROUTINE);
	const absent = random() < (isUrgent ? 0.3 : 0.7) ? [`No ${pick(SIGNS)}.`] : [];
	const parts = [
		`${pick(WHO)}, ${20 + Math.floor(random() * 70)}, ${pick(BROUGHT)}: ${complaint}.`,
		...(random() < 0.6 ? [pick(HISTORY)] : []),
		...absent.filter((sign) => !complaint.includes(sign.slice(3, -1))),
	];
	return parts.join(" ");
}

const lines = Array.from({ length: NOTES }, () => {
	const isUrgent = random() < URGENT_SHARE;
	return `"${note(isUrgent)}",${isUrgent ? "urgent" : "routine"}`;
});
writeFileSync(FILE, `note,urgency\n${lines.join("\n")}\n`);
