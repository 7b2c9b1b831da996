import { expect } from 'chai';
import { parseMatrix } from '../../../src/cli/hops/matrix.js';
import { expectThrowsCode } from '../../support/expect-code.js';
import { savedForms } from '../../support/saved-forms.js';

const parse = (saved: string | Uint8Array) => parseMatrix(Buffer.from(saved), 'sites.csv');

const MATRIX = [
  [0, 80.5, 1200],
  [80.5, 0, 150],
  [1200, 150, 0],
];
const NAMED = ',eu,us,ap\neu,0,80.5,1200\nus,80.5,0,150\nap,1200,150,0\n';

describe('parseMatrix', () => {
  const forms: Record<string, string | Uint8Array> = {
    ...Object.fromEntries(savedForms(NAMED)),
    'no names': '0,80.5,1200\n80.5,0,150\n1200,150,0',
    'names of columns alone': 'eu,us,ap\n0,80.5,1200\n80.5,0,150\n1200,150,0',
    'names of rows alone': 'eu,0,80.5,1200\nus,80.5,0,150\nap,1200,150,0',
    'blanks, and no corner': '   eu  us  ap\neu  0  80.5 1200\nus 80.5 0 150\nap 1200 150 0',
    'exponents and a comment, as NumPy writes them':
      '# ms\n0e+00 8.05e+01 1.2e+03\n8.05e+01 0e+00 1.5e+02\n1.2e+03 1.5e+02 0e+00',
    'the index of pandas': ',0,1,2\n0,0,80.5,1200\n1,80.5,0,150\n2,1200,150,0',
    'the names of R': '"","V1","V2","V3"\n"1",0,80.5,1200\n"2",80.5,0,150\n"3",1200,150,0',
    tabs: NAMED.replaceAll(',', '\t'),
    'semicolons and decimal commas': `sep=;\n${NAMED.replaceAll(',', ';').replaceAll('.', ',')}`,
    'dots between thousands': NAMED.replaceAll(',', ';').replaceAll('.', ',').replaceAll('1200', '1.200'),
    'commas between thousands': NAMED.replaceAll('1200', '"1,200"'),
    'commas in names': NAMED.replaceAll('us', '"Ashburn, US"'),
    'names in Windows-1252': Buffer.from(NAMED.replaceAll('eu', 'Zürich'), 'latin1'),
    units: NAMED.replaceAll('150', '150 ms'),
    'a title, a note, and empty rows and columns': `Round trips,,,,,\n,,,,,\n${NAMED.replace(/.+/g, ',$&,')}Source: ping`,
    'an upper triangle': 'from/to,eu,us,ap\neu,,80.5,1200\nus,,,150\nap,,,',
    'a lower triangle': ',eu,us,ap\neu\nus,80.5,-\nap,1200,150,N/A',
    'a triangle of zeros': '0,0,0\n80.5,0,0\n1200,150,0',
    'columns in another order': ',AP,e.u,us\neu,1200,0,80.5\nus,150,80.5,0\nap,0,1200,150',
  };
  for (const [form, saved] of Object.entries(forms)) {
    it(`reads ${form}`, () => expect(parse(saved)).to.deep.equal(MATRIX));
  }

  const refused: [saved: string, message: string][] = [
    ['', 'it has no numbers'],
    ['PK\u0003\u0004', 'save the workbook as CSV'],
    ['0,1,2\n1,0,3', '2 rows and 3 columns'],
    [',eu,us,ap\neu,0,1,2\nus,1,0,3', '2 rows and 3 columns'],
    ['from,to,ms\neu,us,80\neu,ap,120\nus,ap,150\nap,eu,120', '4 rows and 2 columns'],
    ['0,fast\n1,0', 'line 1: "fast" is not a round trip'],
    ['0,1\n-1,0', 'line 2: "-1" is not a round trip'],
    ['0,"1,200"\n5,0', '"1,200" is not a round trip'],
    ['0;1,5\n1.5;0', 'line 2: "1.5" is not a round trip'],
    [',eu,us\neu,0,\nus,,0', 'line 2: the round trip to site 2 is missing'],
    ['5\n6,7', 'line 1: the round trip to site 2 is missing'],
    [',eu,us\neu,0,1\nuk,1,0', 'line 3: the site "uk" has no column'],
    [',eu,us\nuk,0,1\nap,1,0', 'line 2: the site "uk" has no column'],
    ['from,to,ms\n1,2,90\n1,3,200\n2,3,150', 'line 4: the site is farther from itself'],
    ['0,1,2\n1,0,90\n2,90,0', 'may be the numbers of the sites'],
    ['0,0\n0,0', 'all round trips are 0'],
  ];
  for (const [saved, message] of refused) {
    it(`refuses ${JSON.stringify(saved)}`, () => {
      expect(expectThrowsCode(() => parse(saved), 'ERR_BAD_MATRIX').message).to.include(message);
    });
  }
});
