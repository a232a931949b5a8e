var iA=Object.create;var K=Object.defineProperty;var rA=Object.getOwnPropertyDescriptor;var nA=Object.getOwnPropertyNames;var QA=Object.getPrototypeOf,EA=Object.prototype.hasOwnProperty;var b=(A,e)=>()=>(e||A((e={exports:{}}).exports,e),e.exports);var BA=(A,e,g,t)=>{if(e&&typeof e=="object"||typeof e=="function")for(let C of nA(e))!EA.call(A,C)&&C!==g&&K(A,C,{get:()=>e[C],enumerable:!(t=rA(e,C))||t.enumerable});return A};var aA=(A,e,g)=>(g=A!=null?iA(QA(A)):{},BA(e||!A||!A.__esModule?K(g,"default",{value:A,enumerable:!0}):g,A));var S=b(()=>{});var U=b((l,L)=>{(function(e,g){typeof l=="object"&&typeof L=="object"?L.exports=g(S()):typeof define=="function"&&define.amd?define(["stream/web"],g):typeof l=="object"?l["xz-decompress"]=g(S()):e["xz-decompress"]=g(e["stream/web"])})(l,A=>(()=>{"use strict";var e=[,(I=>{I.exports="data:application/wasm;base64,AGFzbQEAAAABOApgAX8Bf2ABfwBgAABgA39/fwF/YAABf2ACf38AYAN/f34BfmACf38Bf2AEf39/fwF/YAN/f38AAyEgAAABAgMDAwMEAQUAAgMCBgcIBwUDAAMHAQcABwcBAwkFAwEAAgYIAX8BQfCgBAsHTgUGbWVtb3J5AgAOY3JlYXRlX2NvbnRleHQACA9kZXN0cm95X2NvbnRleHQACQxzdXBwbHlfaW5wdXQACg9nZXRfbmV4dF9vdXRwdXQACwqQYCDfAgEFf0EAIQECQCAAQQdqIgJBEEkNAEEBIQEgAkEDdiIDQQJGDQBBAiEBIAJBIEkNAEEDIQEgA0EERg0AQQQhASACQTBJDQBBBSEBIANBBkYNAEEGIQEgAkHIAEkNAEEHIQEgAkHYAEkNAEEIIQEgAkGIAUkNAEEJIQEgAkGIAkkNACAAEIGAgIAAIgBBCGpBACAAGw8LAkACQCABQQJ0QcCIgIAAaiIEKAIAIgANAEEAIQACQAJAQQAoAuSIgIAAIgJFDQBBACACKAIANgLkiICAAAwBC0EAEIGAgIAAIgJFDQILIAJBgIB8cSIAIAJBCHZB/wFxIgJyIAE6AAAgACACQQh0ckGAAmohAEEAIQJBACABQQJ0QYCIgIAAaigCACIDayEFIAMhAQNAIAAgBWoiACACNgIAIAAhAiABIANqIgFBgQJJDQALIAQgADYCAAsgBCAAKAIANgIACyAAC/QHAQh/QQAoArCIgIAAIQECQAJAAkACQAJAQQAtALSIgIAARQ0AQQBBADoAtIiAgAAgAUUNAUGwiICAACECA0ACQAJAIAFBCGoiAyABKAIEIgRqIgVBCHZB/wFxIgYNACABIQIMAQsCQANAIAVBgIB8cSAGai0AAEH+AUcNAUGwiICAACEGA0AgBiIHKAIAIgYgBUcNAAsgByAFKAIANgIAIAEgBCAFKAIEakEIaiIENgIEIAcgAiACIAVGGyECIAMgBGoiBUEIdkH/AXEiBg0ACwsgAigCACECCyACKAIAIgENAAtBACgCsIiAgAAhAQsgAUUNACAAQYcCakGAfnEhCEF/IQJBsIiAgAAhBEEAIQNBsIiAgAAhBgNAIAYhBwJAIAEiBigCBCIFIABJDQAgBSACTw0AIAUhAiAHIQQgBiEDIAVBCGogCEcNACAHIQQgBSECIAYhAwwECyAGKAIAIgENAAsgAw0CDAELQbCIgIAAIQQLPwBBEHQhASAAQYgCaiEHQQAhAwJAAkBBACgCuIiAgAAiAkUNAEEAIQUgASEGDAELQQAgAUHwoISAAEH//wNqQYCAfHEiBmsiAjYCuIiAgAAgAiEFCwJAIAcgBU0NACACQQF2IgIgByAFayIHIAIgB0sbQf//A2oiB0EQdkAAQX9GDQJBAEEAKAK4iICAACAHQYCAfHEiA2o2AriIgIAACyAGRQ0BIAZB/wE6AAEgBkEAKAKwiICAADYCgAIgBkGEAmogAyAFakGAgHxxQfh9aiICNgIAIAZBgAJqIQMLIANBgIB8cSIGIANBCHZB/wFxckH/AToAACAEIAMoAgA2AgACQCACIABrQYB+cSIFDQAgAw8LIAMhAQJAIAYgBUF/cyADQQhqIgQgAmoiB2pBgIB8cUYNACAEQf//A3EhBQJAIABB9/0DSw0AIAYgBEEIdkH/AXFqQf4BOgAAIANBACgCsIiAgAA2AgAgA0GAgAQgBWsiBTYCBEEAIAM2ArCIgIAAEIOAgIAAIAZBhIIEaiACIAVrQfh9aiIFNgIAIAZBgYAEakH/AToAACAGQYCCBGohASAFIABrQYB+cSEFDAELIAIgBWogACAFakH//3tqQYCAfHFrQYCAeGohBSADIQELIAEgASgCBCAFazYCBCAFQfgBaiEGIAcgBWtBCHZB/wFxIQUCQANAIAYiB0GAfmohBiAFIgQNAUEBIQUgB0H4AUcNAAsLAkAgB0H4AUYNACACIANqIAZrQYCAfHEiBSAEakH+AToAACAFIARBCHRqIgVBACgCsIiAgAA2AgAgBSAGNgIEQQAgBTYCsIiAgAAQg4CAgAALIAEPC0EAC3wBAn8CQCAARQ0AAkAgAEGAgHxxIABBCHZB/wFxciIBLQAAIgJB/wFHDQAgAEF4aiIAQQAoArCIgIAANgIAQQAgADYCsIiAgAAgAUH+AToAAEEAQQE6ALSIgIAADwsgACACQQJ0QcCIgIAAaiICKAIANgIAIAIgADYCAAsLawECfwJAQQAoArCIgIAAIgAoAgRB/wFLDQAgAEGAgHxxIgEgAEEIdkH/AXEiAHJBCToAAEEAQQAoArCIgIAAKAIANgKwiICAACABIABBCHRyIgBBACgC5IiAgAA2AgBBACAANgLkiICAAAsLTgECfwJAIAAgAUYNACACRQ0AA0ACQCAALQAAIgMgAS0AACIERg0AQQFBfyADIARLGw8LIAFBAWohASAAQQFqIQAgAkF/aiICDQALC0EAC3gBAX8CQAJAIAAgAU8NACACRQ0BIAAhAwNAIAMgAS0AADoAACABQQFqIQEgA0EBaiEDIAJBf2oiAg0ADAILCyAAIAFNDQAgAkUNACABQX9qIQEgAEF/aiEDA0AgAyACaiABIAJqLQAAOgAAIAJBf2oiAg0ACwsgAAssAQF/AkAgAkUNACAAIQMDQCADIAE6AAAgA0EBaiEDIAJBf2oiAg0ACwsgAAt/AQF/AkACQCABIAByIAJyQQNxRQ0AIAJFDQEgACEDA0AgAyABLQAAOgAAIAFBAWohASADQQFqIQMgAkF/aiICDQAMAgsLIAJBBEkNACACQQJ2IQIgACEDA0AgAyABKAIANgIAIAFBBGohASADQQRqIQMgAkF/aiICDQALCyAAC4gBAQJ/AkBBAC0A6IiAgAANAEEAQQE6AOiIgIAAEIyAgIAAEI6AgIAAC0GggAgQgICAgAAiAEGAgAQ2AgBBAkGAgIAgEJeAgIAAIQEgAEEUakKAgICAgIDAADcCACAAQRBqIABBoIAEajYCACAAQQhqQgA3AgAgACAAQSBqNgIEIAAgATYCHCAACxUAIAAoAhwQmICAgAAgABCCgICAAAsWACAAQQxqIAE2AgAgAEEIakEANgIACxsAIAAoAhwgAEEEaiAAQQxqKAIARRCWgICAAAtUAQN/QQAhAANAQQghASAAIQIDQEEAIAJBAXFrQaCG4u1+cSACQQF2cyECIAFBf2oiAQ0ACyAAQQJ0QfCIgIAAaiACNgIAIABBAWoiAEGAAkcNAAsLTgACQCABRQ0AIAJBf3MhAgNAIAJB/wFxIAAtAABzQQJ0QfCIgIAAaigCACACQQh2cyECIABBAWohACABQX9qIgENAAsgAkF/cyECCyACC10DAX4BfwF+QgAhAANAQQghASAAIQIDQEIAIAJCAYN9QsKenLzd8pW2SYMgAkIBiIUhAiABQX9qIgENAAsgAKdBA3RB8JCAgABqIAI3AwAgAEIBfCIAQoACUg0ACwtPAAJAIAFFDQAgAkJ/hSECA0AgAkL/AYMgADEAAIWnQQN0QfCQgIAAaikDACACQgiIhSECIABBAWohACABQX9qIgENAAsgAkJ/hSECCyACC8oQAgx/An4CQAJAIAAoAiRFDQAgACgCACECDAELQQAhAiAAQQA6ACggAEIANwMAIABCADcDGCAAQcgAakEAQeQAEIaAgIAAGiAAQawBakEMNgIACyAAIAEoAgQiAzYCECAAQeAAaiEEIABByABqIQUgAEG2AWohBiAAQbABaiEHIABBqAFqIQggASgCECEJAkACQAJAAkADQAJAAkACQAJAAkACQAJAAkACQAJAAkACQAJAAkACQCACDgoBAgAEBQYHCAkKDwsgASgCACEKIAAoAqgBIQIgACgCrAEhCyABKAIEIQwgASgCCCENDAILIAcgACgCqAEiDGogASgCACABKAIEIgJqIAEoAgggAmsiAiAAKAKsASAMayIMIAIgDEkbIgIQh4CAgAAaIAEgASgCBCACajYCBEEAIQwgAEEAIAAoAqgBIAJqIgIgAiAAKAKsASILRhs2AqgBIAIgC0cNESAAQQE2AgACQCAHQaiIgIAAQQYQhICAgABFDQBBBSEMDBILIAZBAkEAEI2AgIAAIAAoALgBRw0QQQYhDCAGLQAADREgACAALQC3ASICNgIgIAJBBEsNEUEBIAJ0QRNxRQ0RCyABKAIEIgwgASgCCCINRg0OAkAgASgCACIKIAxqLQAAIgsNACAAIAw2AhAgASAMQQFqNgIEQQYhAgwMC0EAIQIgAEEANgKoASAAQQI2AgAgACALQQJ0QQRqIgs2AqwBIAAgCzYCQAsgByACaiAKIAxqIA0gDGsiDCALIAJrIgIgDCACSRsiAhCHgICAABogASABKAIEIAJqNgIEQQAhDCAAQQAgACgCqAEgAmoiAiACIAAoAqwBIgtGGzYCqAEgAiALRw0PIAAgAkF8aiICNgKsAUEHIQwgByACQQAQjYCAgAAgByAAKAKsASICaigAAEcNDyAAQQI2AqgBIAAtALEBIgtBP3ENDAJAAkAgC0HAAHFFDQAgACAHIAggAhCRgICAAEEBRw0RIAAgACkDCDcDMCAAKAKsASECIAAtALEBIQsMAQsgAEJ/NwMwC0J/IQ4CQCALwEF/Sg0AIAAgByAIIAIQkYCAgABBAUcNECAAKAKsASECIAApAwghDgsgACAONwM4IAIgACgCqAEiC2tBAkkNDyAAIAtBAWoiCjYCqAEgCCALakEIai0AAEEhRw0MIAAgC0ECaiINNgKoASAIIApqQQhqLQAAQQFHDQwgAiANRg0PIAAgC0EDajYCqAEgACgCsAkgCCANakEIai0AABCcgICAACIMDQ8gACgCrAEiAiAAKAKoASIMIAIgDEsbIQ0CQANAIA0gDEYNASAAIAxBAWoiAjYCqAEgACAMaiELIAIhDCALQbABai0AAA0ODAALCyAFQgA3AwAgAEEANgKoASAAQQM2AgAgBUEIakIANwMACyAAIAEoAgQ2AhAgACABKAIQNgIUIAAoArAJIAEQmYCAgAAhDCAAIAApA0ggASgCBCAAKAIQa618Ig43A0ggACAAKQNQIAEoAhAgACgCFCICayILrXwiDzcDUCAOIAApAzBWDQ0gDyAAKQM4Vg0NAkACQAJAAkAgACgCIEF/ag4EAAMDAQMLIAEoAgwgAmogCyAAKAIYEI2AgIAArSEODAELIAEoAgwgAmogCyAAKQMYEI+AgIAAIQ4LIAAgDjcDGAsgDEEBRw0OAkAgACkDMCIOQn9RDQAgDiAFKQMAUg0OCwJAIAApAzgiDkJ/UQ0AQQchDCAOIAApA1BSDQ8LIAAgACkDSCAANQJAfCAAKQNgfCIPNwNgQgQhDgJAAkACQCAAKAIgQX9qDgQBAgIAAgtCCCEOCyAEIA4gD3w3AwALIAAgACkDaCAAKQNQfDcDaCAAIARBGCAAKAJwEI2AgIAANgJwIABBBDYCACAAIAApA1hCAXw3A1gLAkAgBSkDACIOQgODUA0AIA5CAXwhDiABKAIEIQwgASgCCCELA0AgCyAMRg0NIAEgDEEBaiICNgIEIAEoAgAgDGotAAANDiAFIA43AwAgDkIDgyEPIA5CAXwhDiACIQwgD0IAUg0ACwsgAEEFNgIAC0EBIQIgACgCIEF/ag4EBgcHBQcLIAAgARCSgICAACIMQQFHDQsgAEEHNgIAC0EAIAAoAhBrIQUgAEGAAWopAwAhDiABKAIEIQwCQANAIA4gBSAMaq18QgODUA0BAkAgDCABKAIIRw0AIAAgARCTgICAAAwLCyABIAxBAWoiAjYCBCABKAIAIAxqIQsgAiEMIAstAAANCwwACwsgACABEJOAgIAAQQchDCAEIABBkAFqQRgQhICAgAANCiAAQQg2AgALIAAgAUEgEJSAgIAAIgxBAUcNCSAAQQk2AgBBDCELIABBDDYCrAEMAQsgACgCrAEhCwsgByAAKAKoASIMaiABKAIAIAEoAgQiAmogASgCCCACayICIAsgDGsiDCACIAxJGyICEIeAgIAAGiABIAEoAgQgAmo2AgRBACEMIABBACAAKAKoASACaiICIAIgACgCrAEiC0YbNgKoASACIAtHDQcgABCVgICAACEMDAcLQQEhAiAAIAFBwAAQlICAgAAiDEEBRw0GDAELQQEhAiAAIAFBIBCUgICAACIMQQFHDQULIAAgAjYCAAwACwtBBiEMDAILQQAhDAwBC0EHIQwLAkACQCAAKAIkDQACQAJAIAwOAgADAQtBB0EIIAEoAgQgASgCCEYbIQwLIAEgCTYCECABIAM2AgQgDA8LAkAgDA0AIAMgASgCBEcNACAJIAEoAhBHDQAgAC0AKCEBIABBAToAKCABQQN0DwsgAEEAOgAoCyAMC6YBAQN/AkAgACgCBCIEDQAgAEIANwMICyACKAIAIgUgAyAFIANLGyEGA0ACQCAGIAVHDQBBAA8LIAEgBWotAAAhAyACIAVBAWoiBTYCACAAIANB/wBxrSAErYYgACkDCIQ3AwgCQAJAIAPAIgNBAEgNAAJAIAMNAEEHIQMgBA0CCyAAQQA2AgRBAQ8LQQchAyAAIARBB2oiBDYCBCAEQT9HDQELCyADC6ECAgN/AX4gAEGQAWohAiABQQRqIQMDQAJAIAAgASgCACADIAEoAggQkYCAgAAiBEEBRg0AIABBgAFqIgMgAykDACABKAIEIAAoAhAiA2siAq18NwMAIAAgAyABKAIAaiACIAAoAhgQjYCAgACtNwMYIAQPCwJAAkACQAJAAkAgACgCeA4DAAIBAwsgACAAKQMIIgU3A4gBAkAgBSAAKQNYUQ0AQQcPCyAAQQE2AngMAwsgACAAKQOYASAAKQMIfDcDmAEgACACQRggACgCoAEQjYCAgAA2AqABIABBATYCeCAAIAApA4gBQn98IgU3A4gBDAILIABBAjYCeCAAIAApA5ABIAApAwh8NwOQAQsgACkDiAEhBQsgBUIAUg0AC0EBC0ABAn8gAEGAAWoiAiACKQMAIAEoAgQgACgCECICayIDrXw3AwAgACACIAEoAgBqIAMgACgCGBCNgICAAK03AxgLfAEEfyABKAIEIQMgASgCCCEEA0ACQCAEIANHDQBBAA8LIAEgA0EBaiIFNgIEAkAgASgCACADai0AACAAKQMYIAAoAgQiA62Ip0H/AXFGDQBBBw8LIAAgA0EIaiIGNgIEIAUhAyAGIAJJDQALIABBADYCBCAAQgA3AxhBAQtvAQF/QQchAQJAIABBugFqLwAAQdm0AUcNACAAQbQBakEGQQAQjYCAgAAgAEGwAWooAABHDQAgAEGAAWopAwBCAoggADUAtAFSDQAgAEG4AWotAAANAEEBQQcgACgCICAAQbkBai0AAEYbIQELIAELwAIBA38CQAJAAkAgACgCJA0AIABBADoAKCAAQQA2AgBBASECDAELAkAgACgCAEEKRw0AQQAhAwwCC0ECIQMMAQtBASEDCwJAAkADQAJAAkACQAJAIAMOAwABAwMLIAEoAgQiAyABKAIIIgRGDQQgASgCACEFAkADQCAFIANqLQAADQEgASADQQFqIgM2AgQgACAAKAIEQQFqQQNxNgIEIAQgA0YNBgwACwsCQCAAKAIERQ0AQQcPCyAAKAIkRQ0BIABBADoAKCAAQQA2AgBBASEDDAMLIABCADcDGCAAQQA2AgQgAEHIAGpBAEHkABCGgICAABogAEGsAWpBDDYCAAtBAiEDDAELIAAgARCQgICAACIDQQFHDQIgAEEKNgIAQQAhAwwACwsCQCACDQBBAA8LQQdBASAAKAIEGyEDCyADC3UBAX8CQEG4CRCAgICAACICRQ0AIAIgADYCJCACIAAgARCbgICAACIANgKwCQJAIABFDQAgAkEAOgAoIAJCADcDACACQgA3AxggAkHIAGpBAEHkABCGgICAABogAkGsAWpBDDYCACACDwsgAhCCgICAAAtBAAseAAJAIABFDQAgACgCsAkQnYCAgAAgABCCgICAAAsL3RABCn8gAEHo3QFqIQIgAEHUAGohAyAAQRxqIgRBCGohBQJAAkADQCAAKAJAIQYCQAJAAkACQAJAAkACQAJAAkACQAJAAkACQAJAAkAgASgCBCIHIAEoAghJDQAgBkEHRg0BDBELIAYOCQECAwQFBgcACQ4LIAAoAkwhBgwHC0EBIQYgASAHQQFqNgIEIAEoAgAgB2otAAAiB0UNCAJAAkAgB0HfAUsNACAHQQFHDQELIABBgAI7AVACQCAAKAI8DQAgACABKAIMIAEoAhAiBmo2AhggACABKAIUIAZrNgIsCyAEQgA3AgAgBUIANwIADAoLIAAtAFBFDQkMDQsgASAHQQFqNgIEIAEoAgAgB2otAAAhByAAQQI2AkAgACAHQQh0IAAoAkhqNgJIDAsLIAEgB0EBajYCBCABKAIAIAdqLQAAIQcgAEEDNgJAIAAgByAAKAJIakEBajYCSAwKCyABIAdBAWo2AgQgASgCACAHai0AACEHIABBBDYCQCAAIAdBCHQ2AkwMCQsgASAHQQFqNgIEIAEoAgAgB2otAAAhByAAIAAoAkQ2AkAgACAHIAAoAkxqQQFqNgJMDAgLIAEgB0EBajYCBEEHIQYgASgCACAHai0AACIHQeABSw0DQQAhCAJAAkAgB0EtTw0AQQAhCQwBCyAHQVNqIgcgB0H/AXFBLW4iCUEtbGshByAJQQFqIQkLIABBfyAJdEF/czYCdAJAIAdB/wFxQQlJDQAgB0F3aiIHIAdB/wFxQQluIghBCWxrIQcgCEEBaiEICyAAIAg2AnAgACAHQf8BcSIHNgJsIAggB2pBBEsNAyADQgA3AgAgA0EIakIANwIAIANBEGpBADYCACAAQX8gCHRBf3M2AnBB+AAhBwNAIAAgB2pBgAg7AQAgB0ECaiIHQeTdAUcNAAsgAEEGNgJAIABBBTYCCCAAQv////8PNwIACyAAKAJMIgpBBUkNBwJAIAAoAggiB0UNACAHQX9qIQYgASgCBCEHIAEoAgghCQNAIAkgB0YNCiABIAdBAWoiCDYCBCABKAIAIAdqLQAAIQcgACAGNgIIIAAgByAAKAIEQQh0cjYCBCAIIQcgBkF/aiIGQX9HDQALCyAAQQc2AkAgACAKQXtqIgY2AkwLIAAgACgCICIHIAEoAhQgASgCEGsiCCAAKAJIIgkgCCAJSRsiCGogACgCLCIJIAkgB2sgCEsbNgIoIAEoAggiCiABKAIEIghrIQcCQAJAAkAgACgC5N0BIgkNACAGDQFBACEGCyACIAlqIAEoAgAgCGpBKiAJayIIIAYgCWsiBiAIIAZJGyIGIAcgBiAHSRsiBxCHgICAABoCQAJAIAAoAuTdASIIIAdqIgYgACgCTEcNACACIAhqIAdqQQBBPyAGaxCGgICAABogACgC5N0BIAdqIQYMAQsCQCAGQRRLDQAgACAGNgLk3QEgASABKAIEIAdqNgIEDAMLIAZBa2ohBgsgAEEANgIQIAAgAjYCDCAAIAY2AhRBByEGIAAQmoCAgABFDQMgACgCECIIIAAoAuTdASIJIAdqSw0DIAAgACgCTCAIayIGNgJMAkAgCCAJTw0AIAAgCSAIayIHNgLk3QEgAiACIAhqIAcQhYCAgAAaDAILIABBADYC5N0BIAEgASgCBCAIIAlraiIINgIEIAEoAggiCiAIayEHCwJAIAdBFUkNACAAIAg2AhAgACABKAIANgIMIAAgCkFraiAIIAZqIAcgBkEVakkbNgIUQQchBiAAEJqAgIAARQ0DIAAoAkwiByAAKAIQIgggASgCBGsiCUkNAyABIAg2AgQgACAHIAlrIgY2AkwgASgCCCAIayIHQRRLDQELIAIgASgCACAIaiAHIAYgByAGSRsiBxCHgICAABogACAHNgLk3QEgASABKAIEIAdqNgIECyAAKAIgIgYgACgCHCIIayEHAkAgACgCPEUNAAJAIAYgACgCLEcNACAAQQA2AiALIAEoAgwgASgCEGogACgCGCAIaiAHEIeAgIAAGiAAKAIgIQYLIAAgBjYCHCABIAEoAhAgB2oiCDYCECAAIAAoAkgiBiAHazYCSAJAIAYgB0cNAEEHIQYgACgCTA0CIAAoAmgNAiAAKAIEDQIgAEEANgJADAQLQQAhBiAIIAEoAhRGDQEgASgCBCABKAIIRw0FIAAoAuTdASAAKAJMTw0FDAELAkADQCAAKAJMIghFDQFBACEGIAEoAggiCSAHTQ0CIAEoAhQiCiABKAIQIgtNDQIgACAIIAkgB2siBiAKIAtrIgkgBiAJSRsiBiAAKAIsIAAoAiAiCWsiCiAGIApJGyIGIAggBiAISRsiBms2AkwgCSAAKAIYaiABKAIAIAdqIAYQhYCAgAAaIAAgACgCICAGaiIHNgIgAkAgACgCJCAHTw0AIAAgBzYCJAsCQCAAKAI8RQ0AAkAgByAAKAIsRw0AIABBADYCIAsgASgCDCABKAIQaiABKAIAIAEoAgRqIAYQhYCAgAAaIAAoAiAhBwsgACAHNgIcIAEgASgCECAGajYCECABIAEoAgQgBmoiBzYCBAwACwsgAEEANgJADAQLIAYPCyAHwEF/Sg0BIABBATYCQCAAIAdBEHRBgID8AHE2AkgCQCAHQcABSQ0AIABBBTYCRCAAQQA6AFEMAwsgAC0AUQ0DIABBBjYCRCAHQaABSQ0CIANCADcCACADQRBqQQA2AgAgA0EIakIANwIAQfgAIQcDQCAAIAdqQYAIOwEAIAdBAmoiB0Hk3QFHDQALCyAAQQU2AgggAEL/////DzcCAAwBCyAHQQJLDQEgAEKDgICAgAE3AkAMAAsLQQcPC0EAC5wYARR/IABBGGohAQJAIABBIGooAgAiAiAAQShqKAIAIgNPDQAgAEHoAGoiBCgCAEUNACABIAQgACgCVBCegICAABogACgCKCEDIAAoAiAhAgsCQCACIANPDQAgAEHYC2ohBSAAQbwNaiEGIABB3A1qIQcgAEHoAGohCCAAQeAVaiEJIABB1ABqIQoDQCAAKAIQIgsgACgCFEsNASAAIAAoAmQiDEEFdGogACgCdCACcSINQQF0aiIOQfgAaiEPAkACQCAAKAIAIgNBgICACEkNACAAKAIEIRAMAQsgACADQQh0IgM2AgAgACALQQFqIgQ2AhAgACAAKAIEQQh0IAAoAgwgC2otAAByIhA2AgQgBCELCwJAAkAgECADQQt2IA8vAQAiEWwiBE8NACAAIAQ2AgAgDyARQYAQIBFrQQV2ajsBACACQX9qIQMCQCACDQAgACgCLCADaiEDCwJAAkAgACgCJCIRDQBBACEDDAELIAEoAgAgA2otAAAhAwsgACAAKAJwIAJxIAAoAmwiD3QgA0EIIA9rdmpBgAxsakHkHWohDgJAAkAgDEEGSw0AQQEhAwNAIA4gA0EBdCIDaiEQAkACQCAAKAIAIgRBgICACEkNACAAKAIEIQwMAQsgACAEQQh0IgQ2AgAgACAAKAIQIg9BAWo2AhAgACAAKAIEQQh0IA8gACgCDGotAAByIgw2AgQLAkACQCAMIARBC3YgEC8BACIRbCIPSQ0AIAAgDCAPazYCBCAEIA9rIQ8gA0EBciEDIBEgEUEFdmshBAwBCyARQYAQIBFrQQV2aiEECyAAIA82AgAgECAEOwEAIANBgAJJDQALIAAoAiAhAgwBCyACIAAoAlQiD0F/c2ohAwJAIAIgD0sNACAAKAIsIANqIQMLAkACQCARDQBBACESDAELIAEoAgAgA2otAAAhEgtBASEDQYACIQ8DQCAOIBJBAXQiEiAPcSITIA9qIANqQQF0aiERAkACQCAEQf///wdNDQAgBCENDAELIAAgBEEIdCINNgIAIAAgC0EBaiIENgIQIAAgEEEIdCAAKAIMIAtqLQAAciIQNgIEIAQhCwsCQAJAIBAgDUELdiARLwEAIgxsIgRPIhQNACAMQYAQIAxrQQV2aiEMDAELIAAgECAEayIQNgIEIA0gBGshBCAMIAxBBXZrIQxBACEPCyAAIAQ2AgAgESAMOwEAIA8gE3MhDyADQQF0IBRyIgNBgAJJDQALCyAAIAJBAWo2AiAgACgCGCACaiADOgAAAkAgACgCJCAAKAIgIgJPDQAgACACNgIkC0EAIQMCQCAAKAJkIgRBBEkNAAJAIARBCUsNACAEQX1qIQMMAQsgBEF6aiEDCyAAIAM2AmQMAQsgACADIARrIgM2AgAgACAQIARrIgQ2AgQgDyARIBFBBXZrOwEAIAAgDEEBdGoiEkH4A2ohDwJAAkAgA0H///8HTQ0AIAshEwwBCyAAIANBCHQiAzYCACAAIAtBAWoiEzYCECAAIARBCHQgACgCDCALai0AAHIiBDYCBAsCQAJAIAQgA0ELdiAPLwEAIhBsIhFJDQAgACADIBFrIgw2AgAgACAEIBFrIgM2AgQgDyAQIBBBBXZrOwEAIBJBkARqIQ8CQAJAIAxB////B00NACATIREMAQsgACAMQQh0Igw2AgAgACATQQFqIhE2AhAgACADQQh0IAAoAgwgE2otAAByIgM2AgQLAkACQCADIAxBC3YgDy8BACIQbCIETw0AIAAgBDYCACAPIBBBgBAgEGtBBXZqOwEAIA5B2ARqIQ8CQCAEQf///wdLDQAgACAEQQh0IgQ2AgAgACARQQFqNgIQIAAgA0EIdCAAKAIMIBFqLQAAciIDNgIECwJAIAMgBEELdiAPLwEAIhBsIhFJDQAgACAEIBFrNgIAIAAgAyARazYCBCAPIBAgEEEFdms7AQAMAgsgACARNgIAIA8gEEGAECAQa0EFdmo7AQAgAEEBNgJoIABBCUELIAAoAmRBB0kbNgJkDAMLIAAgDCAEayIMNgIAIAAgAyAEayIDNgIEIA8gECAQQQV2azsBACASQagEaiEEAkACQCAMQf///wdNDQAgESEODAELIAAgDEEIdCIMNgIAIAAgEUEBaiIONgIQIAAgA0EIdCAAKAIMIBFqLQAAciIDNgIECwJAAkAgAyAMQQt2IAQvAQAiD2wiEE8NACAAIBA2AgAgBCAPQYAQIA9rQQV2ajsBACAAKAJYIQMMAQsgACAMIBBrIhE2AgAgACADIBBrIgM2AgQgBCAPIA9BBXZrOwEAIBJBwARqIQ8CQCARQf///wdLDQAgACARQQh0IhE2AgAgACAOQQFqNgIQIAAgA0EIdCAAKAIMIA5qLQAAciIDNgIECwJAAkAgAyARQQt2IA8vAQAiEGwiBE8NACAQQYAQIBBrQQV2aiEQIAAoAlwhAwwBCyAAIAMgBGs2AgQgACgCYCEDIAAgACgCXDYCYCARIARrIQQgECAQQQV2ayEQCyAAIAQ2AgAgDyAQOwEAIAAgACgCWDYCXAsgACAAKAJUNgJYIAAgAzYCVAsgAEEIQQsgACgCZEEHSRs2AmQgACAJIA0Qn4CAgAAMAQsgACARNgIAIA8gEEGAECAQa0EFdmo7AQAgACAAKAJcNgJgIAAgACkCVDcCWCAAQQdBCiAAKAJkQQdJGzYCZCAAIAcgDRCfgICAACAKIAAoAmgiA0F+akEDIANBBkkbQQd0akGEB2ohDUEBIQMDQCANIANBAXQiA2ohEAJAAkAgACgCACIEQYCAgAhJDQAgACgCBCEMDAELIAAgBEEIdCIENgIAIAAgACgCECIPQQFqNgIQIAAgACgCBEEIdCAPIAAoAgxqLQAAciIMNgIECwJAAkAgDCAEQQt2IBAvAQAiEWwiD0kNACAAIAwgD2s2AgQgBCAPayEPIANBAXIhAyARIBFBBXZrIQQMAQsgEUGAECARa0EFdmohBAsgACAPNgIAIBAgBDsBACADQcAASQ0ACwJAIANBQGoiBEEDSw0AIAAgBDYCVAwBCyAAIANBAXFBAnIiDzYCVCAEQQF2IRACQCAEQQ1LDQAgACAPIBBBf2oiDnQiBDYCVEEBIQ8gBSAEQQF0akHAACADa0EBdGpBfmohEkEAIQwDQCASIA9BAXQiD2ohEAJAAkAgACgCACIDQYCAgAhJDQAgACgCBCENDAELIAAgA0EIdCIDNgIAIAAgACgCECIEQQFqNgIQIAAgACgCBEEIdCAEIAAoAgxqLQAAciINNgIECwJAAkAgDSADQQt2IBAvAQAiEWwiBEkNACAAIA0gBGs2AgQgACAAKAJUQQEgDHRqNgJUIAMgBGshBCAPQQFyIQ8gESARQQV2ayEDDAELIBFBgBAgEWtBBXZqIQMLIAAgBDYCACAQIAM7AQAgDiAMQQFqIgxHDQAMAgsLIBBBe2ohECAAKAIEIQQgACgCACEDA0ACQCADQf///wdLDQAgACADQQh0IgM2AgAgACAAKAIQIhFBAWo2AhAgBEEIdCARIAAoAgxqLQAAciEECyAAIANBAXYiAzYCACAAIAQgA2siBEEfdSIRIA9BAXRqQQFqIg82AlQgACARIANxIARqIgQ2AgQgEEF/aiIQDQALIAAgD0EEdDYCVEEAIQxBASEPA0AgBiAPQQF0Ig9qIRACQAJAIAAoAgAiA0GAgIAISQ0AIAAoAgQhDQwBCyAAIANBCHQiAzYCACAAIAAoAhAiBEEBajYCECAAIAAoAgRBCHQgBCAAKAIMai0AAHIiDTYCBAsCQAJAIA0gA0ELdiAQLwEAIhFsIgRJDQAgACANIARrNgIEIAAgACgCVEEBIAx0ajYCVCADIARrIQQgD0EBciEPIBEgEUEFdmshAwwBCyARQYAQIBFrQQV2aiEDCyAAIAQ2AgAgECADOwEAIAxBAWoiDEEERw0ACwsCQCABIAggACgCVBCegICAAA0AQQAPCyAAKAIgIQILIAIgACgCKEkNAAsLQQEhAwJAIAAoAgAiBEH///8HSw0AIAAgBEEIdDYCAEEBIQMgACAAKAIQIgRBAWo2AhAgACAAKAIEQQh0IAQgACgCDGotAAByNgIECyADC3ABAX8CQEGo3gEQgICAgAAiAkUNACACQTRqIAE2AgAgAkE8aiAANgIAAkACQAJAIABBf2oOAgABAgsgAiABEICAgIAAIgA2AhggAA0BIAIQgoCAgAAMAgsgAkEANgIYIAJBOGpBADYCAAsgAg8LQQAL0gEBAn9BBiECAkAgAUEnSw0AIABBMGogAUEBcUECciABQQF2QQtqdCIBNgIAAkACQCAAQTxqKAIAIgNFDQBBBCECIAEgAEE0aigCAEsNAiAAQSxqIAE2AgAgA0ECRw0AIABBOGoiAygCACABTw0AIAAgATYCOCAAKAIYEIKAgIAAIAAgACgCMBCAgICAACIBNgIYIAENAEEDIQIMAQtBACECIABBADYCQCAAQdAAakEBOgAAIABB6ABqQQA2AgAgAEHk3QFqIQMLIANBADYCAAsgAgsjAAJAIABBPGooAgBFDQAgACgCGBCCgICAAAsgABCCgICAAAvHAQEDf0EAIQMCQCAAKAIMIAJNDQAgACgCGCACTQ0AIAEgASgCACIDIAAoAhAgACgCCCIEayIFIAMgBSADSRsiBWs2AgAgBCACQX9zaiEDAkAgBCACSw0AIAAoAhQgA2ohAwsDQCAAKAIAIgIgA2otAAAhASAAIAAoAggiBEEBajYCCCACIARqIAE6AABBACADQQFqIgMgAyAAKAIURhshAyAFQX9qIgUNAAtBASEDIAAoAgwgACgCCCIFTw0AIAAgBTYCDAsgAwvoBAEGfwJAAkAgACgCACIDQYCAgAhJDQAgACgCBCEEDAELIAAgA0EIdCIDNgIAIAAgACgCECIFQQFqNgIQIAAgACgCBEEIdCAFIAAoAgxqLQAAciIENgIECwJAAkAgBCADQQt2IAEvAQAiBWwiBk8NACAAIAY2AgAgASAFQYAQIAVrQQV2ajsBACABIAJBBHRqQQRqIQdBCCEIQQIhAQwBCyAAIAMgBmsiAzYCACAAIAQgBmsiBDYCBCABIAUgBUEFdms7AQACQCADQf///wdLDQAgACADQQh0IgM2AgAgACAAKAIQIgVBAWo2AhAgACAEQQh0IAUgACgCDGotAAByIgQ2AgQLAkAgBCADQQt2IAEvAQIiBWwiBk8NACAAIAY2AgAgASAFQYAQIAVrQQV2ajsBAiABIAJBBHRqQYQCaiEHQQghCEEKIQEMAQsgACADIAZrNgIAIAAgBCAGazYCBCABIAUgBUEFdms7AQIgAUGEBGohB0GAAiEIQRIhAQsgAEHoAGogATYCAEEBIQEDQCAHIAFBAXQiAWohBAJAAkAgACgCACIDQYCAgAhJDQAgACgCBCECDAELIAAgA0EIdCIDNgIAIAAgACgCECIFQQFqNgIQIAAgACgCBEEIdCAFIAAoAgxqLQAAciICNgIECwJAAkAgAiADQQt2IAQvAQAiBmwiBUkNACAAIAIgBWs2AgQgAyAFayEFIAFBAXIhASAGIAZBBXZrIQMMAQsgBkGAECAGa0EFdmohAwsgACAFNgIAIAQgAzsBACABIAhJDQALIABB6ABqIgAgASAIayAAKAIAajYCAAsLNQEAQYAICy4IAAAAEAAAABgAAAAgAAAAKAAAADAAAABAAAAAUAAAAIAAAAAAAQAA/Td6WFoA"}),(I=>{I.exports=A})],g={};function t(I){var s=g[I];if(s!==void 0)return s.exports;var r=g[I]={exports:{}};return e[I](r,r.exports,t),r.exports}t.d=(I,s)=>{for(var r in s)t.o(s,r)&&!t.o(I,r)&&Object.defineProperty(I,r,{enumerable:!0,get:s[r]})},t.o=(I,s)=>Object.prototype.hasOwnProperty.call(I,s),t.r=I=>{typeof Symbol<"u"&&Symbol.toStringTag&&Object.defineProperty(I,Symbol.toStringTag,{value:"Module"}),Object.defineProperty(I,"__esModule",{value:!0})};var C={};return(()=>{t.r(C),t.d(C,{XzReadableStream:()=>n});var I=t(1);let s=globalThis.ReadableStream||t(2).ReadableStream,r=0,D=1;class w{constructor(o){this.exports=o.exports,this.memory=this.exports.memory,this.ptr=this.exports.create_context(),this._refresh(),this.bufSize=this.mem32[0],this.inStart=this.mem32[1]-this.ptr,this.inEnd=this.inStart+this.bufSize,this.outStart=this.mem32[4]-this.ptr}supplyInput(o){this._refresh(),this.mem8.subarray(this.inStart,this.inEnd).set(o,0),this.exports.supply_input(this.ptr,o.byteLength),this._refresh()}getNextOutput(){let o=this.exports.get_next_output(this.ptr);if(this._refresh(),o!==r&&o!==D)throw new Error(`get_next_output failed with error code ${o}`);return{outChunk:this.mem8.slice(this.outStart,this.outStart+this.mem32[5]),finished:o===D}}needsMoreInput(){return this.mem32[2]===this.mem32[3]}outputBufferIsFull(){return this.mem32[5]===this.bufSize}resetOutputBuffer(){this.outPos=this.mem32[5]=0}dispose(){this.exports.destroy_context(this.ptr),this.exports=null}_refresh(){this.memory.buffer!==this.mem8?.buffer&&(this.mem8=new Uint8Array(this.memory.buffer,this.ptr),this.mem32=new Uint32Array(this.memory.buffer,this.ptr))}}class tA{constructor(){this.locked=!1,this.waitQueue=[]}async acquire(){if(!this.locked){this.locked=!0;return}return new Promise(o=>{this.waitQueue.push(o)})}release(){this.waitQueue.length>0?this.waitQueue.shift()():this.locked=!1}}class n extends s{static _moduleInstancePromise;static _moduleInstance;static _contextMutex=new tA;static async _getModuleInstance(){let o=I.replace("data:application/wasm;base64,",""),i=Uint8Array.from(atob(o),u=>u.charCodeAt(0)).buffer,E={},m=await WebAssembly.instantiate(i,E);n._moduleInstance=m.instance}constructor(o){let i,E=null,m=o.getReader();super({async start(u){await n._contextMutex.acquire();try{n._moduleInstance||await(n._moduleInstancePromise||(n._moduleInstancePromise=n._getModuleInstance())),i=new w(n._moduleInstance)}catch(c){throw n._contextMutex.release(),c}},async pull(u){try{if(i.needsMoreInput()){if(E===null||E.byteLength===0){let{done:sA,value:oA}=await m.read();sA||(E=oA)}let H=Math.min(i.bufSize,E.byteLength);i.supplyInput(E.subarray(0,H)),E=E.subarray(H)}let c=i.getNextOutput();u.enqueue(c.outChunk),i.resetOutputBuffer(),c.finished&&(i.dispose(),n._contextMutex.release(),u.close())}catch(c){throw i&&i.dispose(),n._contextMutex.release(),c}},cancel(){try{return i&&i.dispose(),m.cancel()}finally{n._contextMutex.release()}}})}}})(),C})())});var q=`"""The part of \`greenlet\` that the framework uses, made of promises: for Python in a browser.

WebAssembly can suspend a stack until a promise is resolved (\`run_sync\`). Each greenlet that has
begun has a stack of its own. Who switches waits for the turn of the next one, which JavaScript
takes for a promise: it keeps what resolves it as the way back, and continues the next.
"""

import asyncio
import ctypes
import gc
import sys

from pyodide.code import run_js
from pyodide.ffi import JsProxy, create_proxy, run_sync

_MOST_NEW_OBJECTS = 50_000
_COLLECTIONS_OF_NEW_OBJECTS = 20
_turns = run_js("""
(() => {
  const turn = (resume) => ({
    resume,
    then(resolve) {
      running.resume = resolve;
      running = this;
      this.resume();
    },
  });
  let running = turn();
  return { first: running, of: (begin) => ({ turn: turn(() => { begin.callPromising(); }) }) };
})()
""")
_idle = []  # turns of stacks whose greenlet is over: a new stack costs a hundred switches


class GreenletExit(BaseException):
    """Ends a greenlet without an error."""


class greenlet:  # noqa: N801 - its name in the library
    """A function that can be suspended in the middle, and continued by \`switch\`."""

    def __init__(self, run=None, parent=None):
        self._run = run
        self.parent = parent or _current
        self.gr_frame = None
        self.dead = False
        self._turn = None
        self._error = None
        self._asked = None

    def __bool__(self):
        return self._turn is not None

    def switch(self, error=None):
        """Suspend the running greenlet, and continue this one."""
        global _current
        me, to = _current, _alive(self)
        if to is not me:
            if gc.get_count()[0] > _MOST_NEW_OBJECTS:
                _collect()
            if to._turn is None:
                to._turn = _idle.pop() if _idle else _turns.of(_begin).turn
            to._error = error
            me.gr_frame = sys._getframe(1)  # where it is suspended, as seen from the program
            _current = to
            run_sync(to._turn)
            while me._asked is not None:
                run_sync(me._tell_frames())
            me.gr_frame = None
            error, me._error = me._error, None
        if error is not None:
            raise error

    def throw(self, error=GreenletExit):
        """Continue this greenlet with an exception."""
        self.switch(error)

    def frames(self):
        """Return all frames of this suspended greenlet, the innermost first.

        It looks for them itself: where code in C calls a function in Python, the way from one to
        the other lies in memory that is the stack of whoever runs.
        """
        if self._turn is None or self is _current:
            return []
        self._asked = _current
        run_sync(self._turn)
        found, self._found = self._found, []
        return found

    def _tell_frames(self):
        """Find the frames; return the turn of who has asked for them."""
        self._found, frame = [], self.gr_frame
        while frame is not None:
            self._found.append(frame)
            frame = frame.f_back
        asked, self._asked = self._asked, None
        return asked._turn


def getcurrent():
    """Return the running greenlet."""
    return _current


def _alive(one):
    while one.dead:
        one = one.parent
    return one


def _run_one_after_another():
    """Run each greenlet that this stack is given. It does not return."""
    _end_frames_at(sys._getframe())
    while True:
        _run(_current)
        run_sync(_current._turn)


def _end_frames_at(frame):
    """Let no other frame follow, as \`f_back\`: that one is where another stack has its own data."""
    word = ctypes.sizeof(ctypes.c_void_p)
    in_interpreter = ctypes.c_size_t.from_address(id(frame) + 3 * word).value
    ctypes.c_size_t.from_address(in_interpreter + word).value = 0  # \`previous\`, in Python 3.14


def _run(me):
    """Run a greenlet to its end; its parent is the next."""
    global _current
    error = None
    try:
        if me._error is not None:
            raise me._error
        me._run()
    except GreenletExit:
        pass
    except BaseException as raised:
        error = raised
    me.dead = True
    _idle.append(me._turn)
    me._run = me._turn = None
    _current = _alive(me)
    _current._error = error


def _collect():
    """Collect new garbage, and seldom all.

    Python's own collections would hang while stacks are suspended: those of the middle generation.
    """
    global _collections
    _collections += 1
    gc.collect(0 if _collections % _COLLECTIONS_OF_NEW_OBJECTS else 2)


def _ensure_future(one, **options):
    """Leave a promise as it is: \`run_sync\` makes a task of it, which costs a hundred switches."""
    return one if isinstance(one, JsProxy) else _ensure_any_future(one, **options)


_ensure_any_future, asyncio.ensure_future = asyncio.ensure_future, _ensure_future
_begin = create_proxy(_run_one_after_another)
_collections = 0
gc.disable()
gc.enable = lambda: None
_current = None
_current = greenlet()
_current._turn = _turns.first
`;var j=aA(U(),1);var B=new URL("./",import.meta.url).href,a=()=>globalThis.EDITION;function N(A,e=a()){let g=B+A.split("/").map(encodeURIComponent).join("/");return Object.hasOwn(e.files,A)?`${g}?${(e.files[A]||e.name).slice(0,16)}`:g}var hA=(A,e)=>A!==e.name,F="You are offline, or the site has changed. Reload the page.",P=()=>Math.random().toString(36).slice(2);async function R(A,e){let g=await fetch(A,e);if(!g.ok)throw new Error(`${A} returned ${g.status}`);let t=new Headers(g.headers);for(let C of["vary","content-encoding","content-length"])t.delete(C);return new Response(await g.arrayBuffer(),{headers:t})}var O=A=>R(`${B}${A}?now=${P()}`,{cache:"no-store"});async function T(A,e,g,t){let C=t.files[g];if(C&&!g.endsWith(".html"))return R(A,{cache:e,integrity:`sha256-${C.replaceAll("-","+").replaceAll("_","/")}`});let I=await R(A,{cache:e});if(!(await I.clone().text()).includes(C||t.name))throw new Error(`${g} belongs to a different version of the site`);return I}async function dA(A,e){let{version:g,edition:t}=await wA();if(t!==e.name||!hA(g,e))throw new Error(`${A} belongs to a different version of the site`);return O(A)}function M(A,e=a()){let g=N(A,e);return T(g,"force-cache",A,e).catch(()=>T(`${g.split("?")[0]}?now=${P()}`,"no-store",A,e)).catch(()=>dA(A,e)).catch(()=>Promise.reject(new Error(`${A} cannot be fetched. ${F}`)))}var wA=async()=>(await O("course.json")).json();var v=`course at ${B}`,uA=A=>(async()=>caches.match(A,{cacheName:v}))().catch(()=>{}),lA=async(A,e)=>(await caches.open(v)).put(A,e);async function h(A){if(!a().files[A])return M(A);let e=N(A),g=await uA(e);if(g)return g;let t=await M(A);return lA(e,t.clone()).catch(()=>{}),t}var xA=globalThis.AHEAD??=new Map;var f="/course";async function p(A){return new Response(new j.XzReadableStream((await A).body)).arrayBuffer()}async function W(A){let e=URL.createObjectURL(new Blob([await p(h(A))],{type:"text/javascript"}));return import(e).finally(()=>URL.revokeObjectURL(e))}async function X(A){if(![`?${a().name}`,""].includes(new URL(import.meta.url).search))throw new Error(F);let e=h("pyodide.asm.wasm.xz"),g=e.then(()=>h("python_stdlib.zip.xz")),t=g.then(()=>h("framework.zip.xz")),[C,I]=await Promise.all([fA(A,p(e),p(g)),p(t)]);return C.FS.mkdirTree(f),C.unpackArchive(I,"zip",{extractDir:f}),C}async function fA(A,e,g){let t=self.fetch;self.fetch=async(I,s)=>String(I)===`${B}pyodide.asm.wasm`?new Response(await e,{headers:{"content-type":"application/wasm"}}):String(I)===`${B}python_stdlib.zip`?new Response(await g):t(I,s);let C=Promise.all([W("pyodide.js.xz"),W("pyodide.asm.js.xz"),h("pyodide-lock.json").then(I=>I.json())]).then(([{loadPyodide:I},{default:s},r])=>I({...A,indexURL:B,createPyodideModule:s,lockFileContents:r}));return(await Promise.all([C,e,g]))[0]}var Y=1073741824,V=0,y=!1;function z(){let A=WebAssembly.Memory.prototype.grow;WebAssembly.Memory.prototype.grow=function(e){let g=this.buffer.byteLength+e*65536;if(y=g>Y,y)throw new RangeError("Python has reached its memory limit");return V=g,A.call(this,e)}}function Z(){y&&(Y=Math.min(1610612736,Y+33554432)),y=!1}var $=()=>V>1073741824/2;var k=class{constructor(e){this.send=e}#e="";#A="";#s=0;#g=0;#I=0;write(e){if(this.#t){this.#A+=e,this.#A.length>2*1e4&&(this.#A=this.#A.slice(-1e4));return}let g=e.slice(0,5e5-this.#I).split(`
`,5e3-this.#g+1),t=g.join(`
`);this.#g+=g.length-1,this.#I+=t.length,this.#e+=t,this.#t&&(this.#e+=`
\u2026 (too much output to show; the last lines will appear at the end)
`,this.#A=e.slice(t.length).slice(-1e4)),(this.#t||this.#s++<400)&&this.#C()}flush(){this.#s=0,this.#C()}end(){this.#e+=this.#A.length<1e4?this.#A:this.#A.slice(this.#A.indexOf(`
`)+1),this.#A="",this.#C()}get#t(){return this.#g>=5e3||this.#I>=5e5}#C(){this.#e&&this.send(this.#e),this.#e=""}};var AA=`"""The start of Python in the worker of the page, which gives it the text of \`GREENLET\`."""

import gc
import importlib
import os
import signal
import sys
import types

gc.disable()  # imports make no garbage, and looking for it takes long
os.chdir("/course")
sys.path.insert(0, "/course")
signal.signal(signal.SIGALRM, lambda number, frame: None)  # a heartbeat just before or after a job

# Its frames lie under those of every device: with this name they count as the framework's.
greenlet = sys.modules["greenlet"] = types.ModuleType("greenlet")
greenlet.__file__ = "/course/emulators/website/greenlet.py"
exec(compile(globals()["GREENLET"], greenlet.__file__, "exec"), vars(greenlet))

from emulators.kernel.coroutines import GreenletCoroutine  # noqa: E402
from emulators.website import work as work  # noqa: E402, PLC0414  (the worker calls it)
from emulators.website.limits import adapt_library  # noqa: E402

GreenletCoroutine.frames = greenlet.greenlet.frames
adapt_library()
importlib.import_module("emulators.cli.handlers.run")
gc.enable()

_LATER = [
    *("export.run_data", "export.html_page", "website.commands", "grading.suites", "grading.runs"),
    *("grading.grader", "website.checklist", "website.interactive_runs", "website.why_requests"),
]
"""Modules that the first run and the first check need, in steps that keep no job waiting."""


def import_more():
    """Import one of the modules that will be needed; return whether there are more."""
    importlib.import_module(f"emulators.{_LATER.pop(0)}")
    return bool(_LATER)
`;var mA=14,_=250,d=A=>postMessage(A),G=(A,e="",g=null)=>({text:A,tone:"bad",hint:e,place:g}),Q=null,J=null,NA={get 0(){return Z(),!Q||Date.now()<Q.nextHeartbeat?0:(Q.nextHeartbeat=Date.now()+_,Q.printer.flush(),d({kind:"alive"}),mA)},set 0(A){}};function eA(){let A=new TextDecoder;return{write(e){let g=A.decode(e,{stream:!0});return J===null?Q?.printer.write(g):J+=g,e.length}}}function pA(){return Array.from((J??"").matchAll(/File "(.*)", line (\d+)/g),([,e,g])=>({file:e.replace(`${f}/`,""),line:Number(g)})).find(({file:e})=>e.startsWith("exercises/")||e in(Q?.job.files??{}))??null}function gA(A){let e=pA(),g=e?` in line ${e.line} of ${e.file.split("/").pop()}`:"";return A instanceof RangeError||A instanceof Error&&A.name==="InternalError"?G(`Python stopped${g}: the recursion is too deep for the browser`,"make the recursion shallower, or use a loop",e):G(`Python stopped${g}: ${String(A).trim().split(`
`).pop()}`,"",e)}function x(A){Q?.printer.end(),d({kind:"ended",verdict:A})}async function yA(){z();let A=await X({stdin:()=>null,env:{HOME:f,PYTHONHASHSEED:"0"}});A.setStdout(eA()),A.setStderr(eA()),A.globals.set("GREENLET",q),await A.runPythonAsync(AA);let[e,g]=["work","import_more"].map(I=>A.globals.get(I));A.setInterruptBuffer(NA);let t=console.error;console.error=(...I)=>{String(I[0]).includes("fatal error")&&(J??=""),t(...I)},A._api.on_fatal=I=>x(gA(I));let C=()=>(Q||g())&&setTimeout(C,Q?_:10);return setTimeout(C,_),async I=>{let s=new k(w=>d({kind:"printed",text:w}));Q={job:I,printer:s,nextHeartbeat:Date.now()+_};let r=w=>d(JSON.parse(w)),D=await e.callPromising(JSON.stringify(I.request),JSON.stringify(I.files),r);s.end(),Q=null,d({kind:"done",outcome:JSON.parse(D),isSpent:$()})}}var IA=yA();IA.then(()=>d({kind:"ready"}),A=>x(G(`Python cannot be loaded: ${A.message??A}`,"check your connection and try again")));onmessage=({data:A})=>IA.then(e=>e(A)).catch(e=>x(gA(e)));
